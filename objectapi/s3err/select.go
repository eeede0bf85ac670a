package s3err

import (
	"fmt"
	"net/http"
)

// The codes of S3 Select. All have status 400, and none has a default message:
// what is wrong with a query or a file can always be said better.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/ErrorResponses.html#SelectObjectContentErrorCodeList
var (
	AmbiguousFieldName                         = ofSelect("AmbiguousFieldName")
	CastFailed                                 = ofSelect("CastFailed")
	CSVEscapingRecordDelimiter                 = ofSelect("CSVEscapingRecordDelimiter")
	CSVParsingError                            = ofSelect("CSVParsingError")
	EvaluatorInvalidArguments                  = ofSelect("EvaluatorInvalidArguments")
	EvaluatorInvalidTimestampFormatPattern     = ofSelect("EvaluatorInvalidTimestampFormatPattern")
	ExpressionTooLong                          = ofSelect("ExpressionTooLong")
	IllegalSQLFunctionArgument                 = ofSelect("IllegalSqlFunctionArgument")
	IncorrectSQLFunctionArgumentType           = ofSelect("IncorrectSqlFunctionArgumentType")
	IntegerOverflow                            = ofSelect("IntegerOverflow")
	InvalidColumnIndex                         = ofSelect("InvalidColumnIndex")
	InvalidCompressionFormat                   = ofSelect("InvalidCompressionFormat")
	InvalidDataSource                          = ofSelect("InvalidDataSource")
	InvalidDataType                            = ofSelect("InvalidDataType")
	InvalidExpressionType                      = ofSelect("InvalidExpressionType")
	InvalidFileHeaderInfo                      = ofSelect("InvalidFileHeaderInfo")
	InvalidJSONType                            = ofSelect("InvalidJsonType")
	InvalidQuoteFields                         = ofSelect("InvalidQuoteFields")
	InvalidRequestParameter                    = ofSelect("InvalidRequestParameter")
	InvalidTextEncoding                        = ofSelect("InvalidTextEncoding")
	JSONParsingError                           = ofSelect("JSONParsingError")
	LexerInvalidChar                           = ofSelect("LexerInvalidChar")
	LexerInvalidLiteral                        = ofSelect("LexerInvalidLiteral")
	LikeInvalidInputs                          = ofSelect("LikeInvalidInputs")
	MissingHeaders                             = ofSelect("MissingHeaders")
	MissingRequiredParameter                   = ofSelect("MissingRequiredParameter")
	ObjectSerializationConflict                = ofSelect("ObjectSerializationConflict")
	OverMaxParquetBlockSize                    = ofSelect("OverMaxParquetBlockSize")
	OverMaxRecordSize                          = ofSelect("OverMaxRecordSize")
	ParquetParsingError                        = ofSelect("ParquetParsingError")
	ParquetUnsupportedCompressionCodec         = ofSelect("ParquetUnsupportedCompressionCodec")
	ParseAsteriskIsNotAloneInSelectList        = ofSelect("ParseAsteriskIsNotAloneInSelectList")
	ParseEmptySelect                           = ofSelect("ParseEmptySelect")
	ParseExpectedDatePart                      = ofSelect("ParseExpectedDatePart")
	ParseExpectedExpression                    = ofSelect("ParseExpectedExpression")
	ParseExpectedIdentForAlias                 = ofSelect("ParseExpectedIdentForAlias")
	ParseExpectedKeyword                       = ofSelect("ParseExpectedKeyword")
	ParseExpectedNumber                        = ofSelect("ParseExpectedNumber")
	ParseExpectedTokenType                     = ofSelect("ParseExpectedTokenType")
	ParseExpectedTypeName                      = ofSelect("ParseExpectedTypeName")
	ParseExpectedWhenClause                    = ofSelect("ParseExpectedWhenClause")
	ParseInvalidContextForWildcardInSelectList = ofSelect("ParseInvalidContextForWildcardInSelectList")
	ParseInvalidPathComponent                  = ofSelect("ParseInvalidPathComponent")
	ParseSelectMissingFrom                     = ofSelect("ParseSelectMissingFrom")
	ParseUnexpectedToken                       = ofSelect("ParseUnexpectedToken")
	ParseUnsupportedCallWithStar               = ofSelect("ParseUnsupportedCallWithStar")
	TruncatedInput                             = ofSelect("TruncatedInput")
	UnsupportedFunction                        = ofSelect("UnsupportedFunction")
	UnsupportedScanRangeInput                  = ofSelect("UnsupportedScanRangeInput")
	UnsupportedSQLOperation                    = ofSelect("UnsupportedSqlOperation")
	UnsupportedSQLStructure                    = ofSelect("UnsupportedSqlStructure")
)

func ofSelect(c Code) Code {
	row := table[c]
	row.status = http.StatusBadRequest
	table[c] = row
	return c
}

// Errorf returns an error of the code with a formatted message.
func Errorf(c Code, format string, args ...any) error { return Msg(c, fmt.Sprintf(format, args...)) }

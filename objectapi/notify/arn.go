package notify

import "regexp"

const lambda = "lambda"

// ARN is a destination. Whatever its service, it names a target of the bucket's owner. Region
// and account may be empty.
type ARN struct {
	text                             string
	Service, Region, Account, Target string
}

var arnForm = regexp.MustCompile(`^arn:aws:(sqs|sns|lambda):([a-z0-9-]{0,64}):([0-9]{12}|):(function:|)([A-Za-z0-9_.-]{1,80})$`)

func parseARN(s, service string) (ARN, error) {
	m := arnForm.FindStringSubmatch(s)
	if m == nil || m[1] != service || m[4] != "" && service != lambda {
		return ARN{}, invalid("The ARN could not be parsed. It is arn:aws:"+service+":REGION:ACCOUNT:TARGET, where region and account may be empty.", "ARN", s)
	}
	return ARN{s, service, m[2], m[3], m[5]}, nil
}

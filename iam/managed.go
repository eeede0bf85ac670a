package iam

// managedPrefix begins the ARNs of the policies that every account has.
const managedPrefix = "arn:aws:iam::aws:policy/"

// managed are their documents, by their names.
var managed = map[string]string{
	"AdministratorAccess": `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"}]}`,
}

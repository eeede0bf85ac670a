package console

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/internal/forwarded"
)

// adminFlag returns the value of --admin. It has the cluster's ID, because a directory, a loopback
// address or a short host name can mean another cluster wherever the command is pasted.
func (v *visit) adminFlag() string {
	if v.console.cfg.Identity == nil {
		return v.adminAddress()
	}
	return v.console.cfg.Identity().Short() + "=" + v.adminAddress()
}

// adminAddress returns where commands find the admin API. Without TLS the browser is on the node or in a tunnel to
// it. Commands there need the node's token, which they read only if they are given its directory.
func (v *visit) adminAddress() string {
	switch {
	case forwarded.Secure(v.r):
		return "https://" + v.r.Host
	case v.console.cfg.Dev || v.console.cfg.Dir == "" || !v.operator:
		return "http://" + v.r.Host
	}
	return v.console.cfg.Dir
}

var (
	awsProgram = regexp.MustCompile(`(?m)^(if |\w+=\$\()?aws `)
	// loadedValue matches an argument that the AWS CLI replaces with the contents of a file or, in version 1, a URL.
	loadedValue = regexp.MustCompile(`(?m)^(if |\w+=\$\()?aws .*([ =]'?fileb?://| --(key|prefix)[ =]'?https?://)`)
	// withoutAdmin matches the commands of Cairn that do not use the admin API. For some of them,
	// --admin is the address to listen on.
	withoutAdmin = regexp.MustCompile(`^cairn ((join|server|dev|login|config|umount|volume (unmap|mapped))( |$)|(offsite )?restore$|(mount|volume map) .* --server |[a-z ]*--help$)`)
)

func usesAdminAPI(line string) bool {
	return strings.HasPrefix(line, "cairn ") && !withoutAdmin.MatchString(line)
}

// privately opens a subshell whose new files only their owner can read.
const privately = "(umask 077; "

// linesOf returns the lines of a command, without a subshell. No argument has a line break; see [quote].
func linesOf(text string) []string {
	if inner, ok := strings.CutPrefix(text, privately); ok {
		text = strings.TrimSuffix(inner, ")")
	}
	return strings.Split(text, "\n")
}

func needsOperator(text string) bool { return slices.ContainsFunc(linesOf(text), usesAdminAPI) }

// pointed returns a command whose every line names this cluster.
func (v *visit) pointed(text string) string {
	lines := linesOf(text)
	for i, line := range lines {
		program := awsProgram.FindString(line)
		switch {
		case program != "" && !strings.HasPrefix(line, "aws --endpoint-url "):
			lines[i] = program + v.awsFlags(v.s3Endpoint()) + " " + line[len(program):]
		case usesAdminAPI(line):
			command, chained := strings.CutSuffix(line, " &&")
			lines[i] = sh(command, "--admin", v.adminFlag()) + when(chained, " &&") // also valid after a redirection
		}
	}
	whole := strings.Join(lines, "\n")
	return cmp.Or(when(strings.HasPrefix(text, privately), privately+whole+")"), whole)
}

func (v *visit) awsFlags(endpoint string) string {
	return sh("--endpoint-url", endpoint, "--region", v.console.cfg.Region)
}

// Command implements [ui.Viewer].
func (v *visit) Command(text string) string {
	if loadedValue.MatchString(text) {
		return ""
	}
	return when(v.operator || !needsOperator(text), v.pointed(text))
}

// Quoted implements [ui.Viewer]. What a command writes to a file may be secret.
func (v *visit) Quoted(text string) string {
	if usesAdminAPI(text) && strings.Contains(text, " > ") {
		text = privately + text + ")"
	}
	return v.pointed(text)
}

// Where implements [ui.Viewer].
func (v *visit) Where(text string) string {
	switch at := v.adminAddress(); {
	case awsProgram.MatchString(text) && v.s3OnlyOnNode():
		return "Only on the host that serves this console: elsewhere, this address can be another cluster’s."
	case !needsOperator(text) || v.console.cfg.Dev:
		return ""
	case forwarded.Secure(v.r):
		return "After cairn login " + at + "."
	}
	return "On the node that serves this console, as root or as the node’s user."
}

// notesOn says where a form's command runs, what the AWS CLI needs, and how the command differs from its button.
func (v *visit) notesOn(s step) string {
	notes := []string{
		v.Where(s.command),
		s.caveat,
		cmp.Or(
			when(s.sweeps, "Unlike the button, the commands do not check first that all can succeed, so they can do only a part."),
			when(strings.Contains(s.command, " &&\n"), "The commands stop at the first failure. Unlike the button, they do not check first that all can succeed."),
		),
		when(awsProgram.MatchString(s.command), v.credentialsNote()),
	}
	return strings.Join(strings.Fields(strings.Join(notes, " ")), " ")
}

// credentialsNote names the credentials with which policies see the AWS CLI as they see the console.
func (v *visit) credentialsNote() string {
	const where = " in AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN, or in a profile."
	switch {
	case v.who.Session == nil:
		return "With your access key in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or in a profile."
	case v.who.Session.MFA.IsZero():
		return "With temporary credentials like those of this session" + where
	}
	return "With temporary credentials that have passed MFA" + where + " For an access key, aws sts get-session-token issues them, with --serial-number and --token-code."
}

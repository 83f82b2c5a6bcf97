package property

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"cdcd/internal/test/env/awstest"
	"cdcd/internal/test/env/fuzztest"
)

const (
	secretARN    = "arn:aws:secretsmanager:us-west-2:1:secret:a+b-AbCdEf"
	parameterARN = "arn:aws:ssm:us-west-2:1:parameter/p"
)

func startAWS(t *testing.T) string {
	t.Helper()
	const manager, ssm = "secretsmanager eu-west-1 ", "ssm eu-west-1 "
	secrets := awstest.Secrets{
		manager + "prod/db": `{"k":"s3cret","a:b":"colon","n":12345678901,"b":true,"o":{"k":"s3cret"}}`,
		manager + "raw":     "s3cret", manager + "deleted": "!InvalidRequestException", manager + "denied": "!ns#AccessDeniedException",
		ssm + "/p": "s3cret", ssm + "/p:3": "third", ssm + "busy": "!ThrottlingException", ssm + "empty": "", ssm + "large": strings.Repeat("x", maxBodyBytes),
		"secretsmanager us-west-2 " + secretARN: `{"k":"west"}`, "ssm us-west-2 " + parameterARN: "west", "ssm us-west-2 /p": "west",
	}
	address := awstest.Start(t, func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/moved":
			http.Redirect(w, r, "/", http.StatusTemporaryRedirect)
		case "/binary":
			_, _ = fmt.Fprint(w, `{"SecretBinary":"eyJrIjoidiJ9"}`)
		default:
			secrets.ServeHTTP(w, r)
		}
	})
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", address+"/id")
	t.Setenv("AWS_REGION", "eu-west-1")
	return address
}

// resolveWithSettings resolves "provider:target setting=value …".
func resolveWithSettings(line string) (string, error) {
	words, worker := strings.Fields(line), Map{}
	provider, _, _ := strings.Cut(line, ":")
	for _, setting := range words[1:] {
		name, value, _ := strings.Cut(setting, "=")
		worker[providersPrefix+provider+"."+name] = value
	}
	return References{}.WithWorker(worker).Resolve("${" + words[0] + "}")
}

func TestAWS_Values(t *testing.T) {
	address := startAWS(t)
	for _, tc := range [][2]string{
		{"secretsmanager:prod/db:k?ttl=300000", "s3cret"},
		{"secretsmanager:prod/db:a:b", "colon"},
		{"secretsmanager:prod/db:n", "12345678901"},
		{"secretsManager:prod/db:b", "true"},
		{"secretsmanager:" + url.QueryEscape(secretARN) + ":k", "west"},
		{"secretsmanager:raw", "s3cret"},
		{"secretsmanager:raw param.RawSecretEncoding=base64", "czNjcmV0"},
		{"secretsmanager:a:k param.endpoint=" + address + "/binary", "v"},
		{"secretsmanager:none:k param.NotFoundStrategy=ignore", ""},
		{"secretsmanager:prod/db:none param.NotFoundStrategy=ignore", ""},
		{"secretManager:db:k param.secret.prefix=prod", "s3cret"},
		{"secretManager:raw class=" + mskManagerClass, "s3cret"},
		{"ssm::/p?ttl=1", "s3cret"},
		{"ssm:/p", "s3cret"},
		{"ssm:ignored:/p:3", "third"},
		{"ssm::" + parameterARN, "west"},
		{"ssm::/p param.region=us-west-2", "west"},
		{"ssm::/p param.region=${env:AWS_REGION}", "s3cret"},
	} {
		if got, err := resolveWithSettings(tc[0]); got != tc[1] || err != nil {
			t.Errorf("%s = %q, %v; want %q", tc[0], got, err, tc[1])
		}
	}
}

func TestAWS_Errors(t *testing.T) {
	address := startAWS(t)
	for _, tc := range []struct {
		line, want string
		retried    bool
	}{
		{"secretsmanager:none:k", "ResourceNotFoundException (HTTP status 400) in region eu-west-1", false},
		{"ssm:/p:3", "parameter 3 (write a version as", false},
		{"secretsmanager:prod/db:none", "no key none", false},
		{"secretsmanager:prod/db:o", "not a string", false},
		{"secretsmanager:raw:k", "not a JSON object", false},
		{"secretsmanager:deleted:k", "no deletion is scheduled", false},
		{"secretsmanager:" + secretARN + ":k", "%3A", false},
		{"secretsmanager:a+b:k", "%2B", false},
		{"secretManager:prod/db", "want ${secretManager:name:key}", false},
		{"secretManager:a:k param.aws.secret.key=s3cret", "set both", false},
		{"ssm::/none", "ParameterNotFound", false},
		{"ssm::/p?s3cret", "the only option", false},
		{"ssm::/p param.regoin=x", "unknown setting", false},
		{"ssm::/p param.NotFoundStrategy=x", "want fail or ignore", false},
		{"ssm::/p class=Other", "unsupported provider class", false},
		{"alias::/p class=" + mskParameterClass, "rename it", false},
		{"secretsmanager:denied:k param.NotFoundStrategy=ignore", "allow secretsmanager:GetSecretValue", true},
		{"secretManager:a:k param.aws.access.key=id param.aws.secret.key=wrong", "check the AWS credentials", true},
		{"ssm::busy", "Throttling", true},
		{"ssm::empty", "no value", true},
		{"ssm::large", "too large", true},
		{"ssm::/p param.endpoint=" + address + "/moved", "307", true},
	} {
		_, err := resolveWithSettings(tc.line)
		if text := fmt.Sprint(err); !strings.Contains(text, tc.want) || strings.Contains(text, "s3cret") || SaysAway(err) != tc.retried {
			t.Errorf("%s: %v; want %q, retried = %t", tc.line, err, tc.want, tc.retried)
		}
	}
}

func TestAWS_Parse(t *testing.T) {
	startAWS(t)
	r := References{}.WithWorker(Map{"config.providers.ssm.param.NotFoundStrategy": "ignore"})
	_, warnings, err := r.Parse(minimal("database.port", "${ssm::/p?ttl=1}", "column.mask.hash.MD5.with.salt.${ssm::/none}", "a.b.c"))
	if got := fmt.Sprint(warnings, err); !strings.Contains(got, ttlWarning) || !strings.Contains(got, "ParameterNotFound") || strings.Contains(got, "s3cret") {
		t.Errorf("want a TTL warning, a missing salt and no value: %s", got)
	}
}

func TestAWS_NeedsFinalize(t *testing.T) {
	for provider := range awsClasses {
		ref := "${" + provider + ":a:b}"
		for _, props := range []Map{{"database.password": ref}, {"table.whitelist": ref}, {"bool.selector": ref}, {"column.mask.hash.MD5.with.salt." + ref: "c"}} {
			check := func(level int) error {
				return References{}.CheckLevel(props, func(string) bool { return false }, level)
			}
			if check(2) == nil || check(3) != nil || !Asks(props) || hasLiteralText(ref) {
				t.Errorf("%s in %v: level 2: %v, level 3: %v, remote: %t", ref, props, check(2), check(3), Asks(props))
			}
		}
	}
}

func FuzzAWSTarget(f *testing.F) {
	fuzztest.Run(f, func(t *testing.T, input string) {
		t.Helper()
		got, err := parseAWSTarget(input)
		if again, _ := parseAWSTarget(got.path + ":" + got.key); err == nil && (got.key == "" || again.path != got.path || again.key != got.key) {
			t.Errorf("%q: %+v, then %+v", input, got, again)
		}
	}, "a/b:k?ttl=1", ":/p:3", secretARN)
}

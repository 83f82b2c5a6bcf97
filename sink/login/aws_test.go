package login

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"cdcd/internal/test/env/awstest"
)

const profiles = `
[profile keys]
aws_access_key_id = keys
aws_secret_access_key = s3cret
[profile role]
role_arn = arn:aws:iam::1:role/role
source_profile = keys
[profile both]
role_arn = arn:aws:iam::1:role/role
aws_access_key_id = both
aws_secret_access_key = s3cret
[profile container]
role_arn = arn:aws:iam::1:role/role
credential_source = EcsContainer
[profile process]
credential_process = echo '{"Version":1,"AccessKeyId":"process","SecretAccessKey":"s3cret"}'
[profile garbled]
credential_process = echo s3cret
[profile failing]
credential_process = exit 3
[profile empty]
region = eu-north-1
`

func wantIdentity(t *testing.T, a *AWS, id string) {
	t.Helper()
	if c, err := a.Credentials(t.Context(), ""); err != nil || c.ID != id || c.Secret != "s3cret" {
		t.Errorf("credentials = %v, %v; want %s", c, err, id)
	}
}

func wantAWSError(t *testing.T, a *AWS, want string, refused bool) {
	t.Helper()
	_, err := a.Credentials(t.Context(), "")
	if err == nil || !strings.Contains(err.Error(), want) || errors.Is(err, ErrRefused) != refused || strings.Contains(err.Error(), "s3cret") {
		t.Errorf("error = %v, want %q with refused=%t", err, want, refused)
	}
}

// TestAWS_Chain adds the sources in order of increasing precedence.
func TestAWS_Chain(t *testing.T) {
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", awstest.Start(t, awstest.ServeCredentials)+"/container-")
	awstest.SetFile(t, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", "pod\n")
	wantIdentity(t, &AWS{}, "container-pod")

	rotated := &AWS{}
	for _, id := range []string{"old", "new"} {
		awstest.SetFile(t, "AWS_SHARED_CREDENTIALS_FILE", "[default]\naws_secret_access_key=s3cret\naws_access_key_id="+id)
		wantIdentity(t, rotated, id)
	}

	awstest.SetFile(t, "AWS_CONFIG_FILE", profiles)
	for profile, id := range map[string]string{
		"keys": "keys", "role": "role-by-keys", "both": "role-by-both", "container": "role-by-container-pod", "process": "process",
	} {
		wantIdentity(t, &AWS{Profile: profile}, id)
		t.Setenv("AWS_PROFILE", profile)
		wantIdentity(t, &AWS{}, id)
	}

	awstest.SetFile(t, "AWS_WEB_IDENTITY_TOKEN_FILE", "jwt\n")
	t.Setenv("AWS_ROLE_ARN", "arn:aws:iam::1:role/web")
	wantIdentity(t, &AWS{}, "web-by-jwt")
	wantIdentity(t, &AWS{Role: AWSRole{ARN: "arn:aws:iam::2:role/msk"}}, "msk-by-web-by-jwt")

	t.Setenv("AWS_ACCESS_KEY_ID", "env")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "s3cret")
	wantIdentity(t, &AWS{}, "env")
	wantIdentity(t, &AWS{Profile: "keys"}, "keys")
}

func TestAWS_FileEncodings(t *testing.T) {
	awstest.Start(t, awstest.ServeCredentials)
	text := "[default]\r\naws_access_key_id=file\r\naws_secret_access_key=s3cret\r\n" + strings.Repeat("# comment\r\n", 10_000)
	for _, variable := range []string{"AWS_SHARED_CREDENTIALS_FILE", "AWS_CONFIG_FILE"} {
		for _, content := range []string{"\ufeff" + text, "\xff\xfe" + strings.Join(strings.Split(text, ""), "\x00") + "\x00"} {
			awstest.SetFile(t, variable, content)
			wantIdentity(t, &AWS{}, "file")
		}
		awstest.SetFile(t, variable, "")
	}
}

func TestAWS_NoCredentials(t *testing.T) {
	url := awstest.Start(t, awstest.ServeCredentials)
	wantAWSError(t, &AWS{}, "instance metadata: access disabled", false)
	wantAWSError(t, &AWS{Role: AWSRole{ARN: "r"}}, "no AWS credentials found", false)

	// A named profile must not fall back to the container's role.
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", url+"/container")
	awstest.SetFile(t, "AWS_CONFIG_FILE", profiles)
	for profile, want := range map[string]string{
		"missing": "missing", "empty": "contains no credentials", "garbled": "did not print valid credentials", "failing": "exit status 3",
	} {
		wantAWSError(t, &AWS{Profile: profile}, want, false)
	}
}

func TestAWS_STSErrors(t *testing.T) {
	for code, refused := range map[string]bool{"AccessDenied": true, "Throttling": false, "IDPCommunicationError": false, "ExpiredTokenException": false} {
		awstest.Start(t, func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, "<ErrorResponse><Error><Code>"+code+"</Code><Message>s3cret</Message></Error></ErrorResponse>", http.StatusBadRequest)
		})
		awstest.SetFile(t, "AWS_WEB_IDENTITY_TOKEN_FILE", "s3cret")
		t.Setenv("AWS_ROLE_ARN", "arn:aws:iam::1:role/web")
		wantAWSError(t, &AWS{}, "AssumeRoleWithWebIdentity: "+code, refused)
	}
}

func TestCredentials_PrintNoSecret(t *testing.T) {
	c := Credentials{ID: "id", Secret: "s3cret", Session: "s3cret"}
	if text := fmt.Sprintf("%v %+v %#v %s", c, &c, c, []Credentials{c}); strings.Contains(text, "s3cret") {
		t.Error(text)
	}
}

func TestAWS_UnusedProfile(t *testing.T) {
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", awstest.Start(t, awstest.ServeCredentials)+"/container")
	t.Setenv("AWS_PROFILE", "p")
	awstest.SetFile(t, "AWS_CONFIG_FILE", "[default]\naws_secret_access_key=s3cret\naws_access_key_id=default")
	wantIdentity(t, &AWS{}, "container")
	wantAWSError(t, &AWS{Profile: "p"}, "profile, p", false)

	// An unreadable or invalid profile must not fall back to the container's role.
	t.Setenv("AWS_CONFIG_FILE", os.DevNull+"/config")
	wantAWSError(t, &AWS{}, "not a directory", false)
	awstest.SetFile(t, "AWS_CONFIG_FILE", "[profile p]\nrole_arn=r\nsource_profile=missing")
	wantAWSError(t, &AWS{}, "missing", false)

	awstest.SetFile(t, "AWS_WEB_IDENTITY_TOKEN_FILE", "jwt")
	t.Setenv("AWS_ROLE_ARN", "arn:aws:iam::1:role/web")
	wantIdentity(t, &AWS{}, "web-by-jwt")
	t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", "")
	t.Setenv("AWS_ACCESS_KEY_ID", "env")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "s3cret")
	wantIdentity(t, &AWS{}, "env")
}

func TestAWS_ResponseWithoutCredentials(t *testing.T) {
	for _, result := range []string{"", "<Credentials><AccessKeyId>id</AccessKeyId></Credentials>"} {
		url := awstest.Start(t, func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodGet {
				_, _ = fmt.Fprint(w, "{}")
			} else {
				_, _ = fmt.Fprintf(w, "<Response><%[1]sResult>%s</%[1]sResult></Response>", r.FormValue("Action"), result)
			}
		})
		t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", url)
		wantAWSError(t, &AWS{}, "contains no credentials", false)
		awstest.SetFile(t, "AWS_CONFIG_FILE", profiles)
		awstest.SetFile(t, "AWS_WEB_IDENTITY_TOKEN_FILE", "jwt")
		t.Setenv("AWS_ROLE_ARN", "arn:aws:iam::1:role/web")
		for _, a := range []*AWS{{}, {Profile: "role"}, {Profile: "keys", Role: AWSRole{ARN: "r"}}} {
			wantAWSError(t, a, "contains no credentials", false)
		}
	}
}

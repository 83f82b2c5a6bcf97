package config

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/awstest"
)

func iamProperties(more string) map[string]string {
	return shop(strings.Split("database.password  database.port 3306 database.hostname db driver.wrapperPlugins iam "+more, " ")...)
}

func TestIAM_Token(t *testing.T) {
	awstest.Start(t, awstest.ServeCredentials)
	awstest.SetFile(t, "AWS_CONFIG_FILE", "[default]\nregion=eu-north-1\naws_access_key_id=default\naws_secret_access_key=s3cret\n"+
		"[profile p]\nregion=sa-east-1\naws_access_key_id=p\naws_secret_access_key=s3cret\n")
	const aurora, china = "us-west-1.cluster-x.us-east-2.rds.amazonaws.com", "a.x.rds.cn-north-1.amazonaws.com.cn"
	for _, tc := range []struct{ props, address, region, key string }{
		{"database.port 443 database.user a&b+é", "db:443", "eu-north-1", "default"},
		{"database.hostname " + aurora, aurora + ":3306", "us-east-2", "default"},
		{"driver.iamDefaultPort 1 driver.iamHost " + china, china + ":1", "cn-north-1", "default"},
		{"database.iamRegion eu-west-3 database.hostname " + aurora, aurora + ":3306", "eu-west-3", "default"},
		{"driver.iamDefaultPort -1", "db:3306", "eu-north-1", "default"},
		{"driver.awsProfile p", "db:3306", "sa-east-1", "p"},
		{"driver.wrapperPlugins  driver.credentialType AWS-IAM driver.region eu-west-2 driver.accessKeyId k driver.secretKey s3cret " +
			"driver.roleArn arn:aws:iam::1:role/r", "db:3306", "eu-west-2", "r-by-k"},
	} {
		c, _, err := Parse("shop", iamProperties(tc.props))
		if err != nil {
			t.Fatal(err)
		}
		token, err := c.Source().TokenFunc()(t.Context())
		if err != nil || !strings.Contains(token, "Credential="+tc.key+"%2F") {
			t.Errorf("%s: token %s, %v", tc.props, token, err)
		}
		for age, valid := range map[time.Duration]bool{0: true, 14 * time.Minute: true, 16 * time.Minute: false} {
			if err := awstest.VerifyToken(token, tc.address, tc.region, c.User, time.Now().Add(age)); (err == nil) != valid {
				t.Errorf("%s after %v: %v", tc.props, age, err)
			}
		}
		if strings.Contains(fmt.Sprintf("%+v %#[1]v %v", c, c.IAM), "s3cret") {
			t.Error("the printed configuration contains the secret key")
		}
	}
}

func TestIAM_Problems(t *testing.T) {
	awstest.Start(t, awstest.ServeCredentials)
	t.Setenv("PROFILE", "s3cret")
	for props, want := range map[string]string{
		"driver.awsProfile ${env:PROFILE}":          "${env:PROFILE}",
		"driver.sslMode verify-full":                "unverified server",
		"database.sslMode VERIFY_CA":                "unverified server",
		"database.ssl.mode disabled":                "requires TLS",
		"database.hostname a,b driver.iamHost a":    "cannot be used with a list",
		"driver.iamHost a:1":                        "want one host name",
		"driver.accessKeyId k":                      "driver.secretKey: is required",
		"driver.secretKey k":                        "driver.accessKeyId: is required",
		"database.password p":                       "remove database.password",
		"driver.wrapperPlugins failover,iam":        "values other than iam have no effect",
		"driver.wrapperPlugins efm driver.region r": "no effect without IAM",
		"database.user u":                           "set driver.iamRegion or AWS_REGION",
		"driver.region eu-west-1":                   "no AWS credentials found (instance metadata: ",
	} {
		c, warnings, err := Parse("shop", iamProperties(props))
		if c.IAM != nil {
			_, err = c.Source().TokenFunc()(t.Context())
		}
		if got := fmt.Sprint(warnings, err); !strings.Contains(got, want) || strings.Contains(got, "s3cret") || (c.IAM != nil && c.Password.Reveal() != "") {
			t.Errorf("%s: %s, want %s", props, got, want)
		}
	}
}

func TestIAM_ValidatesOnlyUsedOptions(t *testing.T) {
	for _, option := range []string{"driver.secretKey ${env:UNSET}", "database.roleArn ${env:UNSET}", "driver.wrapperPlugins ${env:UNSET}", "driver.iamDefaultPort 65536"} {
		name, _, _ := strings.Cut(option, " ")
		if _, _, err := Parse("shop", iamProperties(option)); !strings.Contains(fmt.Sprint(err), name) {
			t.Errorf("%s with IAM: %v", option, err)
		}
		if _, warnings, err := Parse("shop", iamProperties(option+" database.password p")); err != nil || !strings.Contains(fmt.Sprint(warnings), name) {
			t.Errorf("%s with a password: %v, %v", option, warnings, err)
		}
	}
}

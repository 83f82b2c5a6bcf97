package login

import (
	"bytes"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	franz "github.com/twmb/franz-go/pkg/sasl/aws"

	"cdcd/internal/test/env/awstest"
)

func setStaticKeys(t *testing.T) {
	t.Helper()
	awstest.Start(t, http.NotFound)
	t.Setenv("AWS_ACCESS_KEY_ID", "id")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "s3cret")
	t.Setenv("AWS_SESSION_TOKEN", "a+b/c =")
}

func TestSignLogin_MatchesFranzGo(t *testing.T) {
	setStaticKeys(t)
	t.Setenv("AWS_REGION", "us-west-2")
	synctest.Test(t, func(t *testing.T) { // Both signers read the same fake clock.
		mechanism := franz.Auth{AccessKey: "id", SecretKey: "s3cret", SessionToken: "a+b/c =", UserAgent: "cdcd"}.AsManagedStreamingIAMMechanism()
		for _, host := range []string{"b-1.shop.abc.c2.kafka.eu-west-1.amazonaws.com", "kafka.eu-west-1.example", "127.0.0.1"} {
			_, want, _ := mechanism.Authenticate(t.Context(), host+":9098")
			if got, err := new(AWS).SignLogin(t.Context(), host); err != nil || !bytes.Equal(got, want) {
				t.Errorf("login = %s, %v\nwant %s", got, err, want)
			}
		}
	})
}

func TestSignLogin_Region(t *testing.T) {
	setStaticKeys(t)
	for host, want := range map[string]string{
		"b-1.from-us-east-1.abc.c2.kafka.eu-west-1.amazonaws.com": "eu-west-1",
		"boot-x.c1.kafka-serverless.ap-southeast-2.amazonaws.com": "ap-southeast-2",
		"b-1.shop.abc.c2.kafka.cn-north-1.amazonaws.com.cn":       "cn-north-1",
		"b-1.shop.abc.c2.kafka.eusc-de-east-1.amazonaws.eu":       "eusc-de-east-1",
		"vpce-1.vpce-svc-2.us-east-1.vpce.amazonaws.com":          "us-east-1",
		"shop-1.us-gov-west-1.elb.amazonaws.com":                  "us-gov-west-1",
		"kafka-eu-central-1a.example":                             "eu-central-1",
	} {
		if got, err := new(AWS).SignLogin(t.Context(), host); !strings.Contains(string(got), "/"+want+"/kafka-cluster/") {
			t.Errorf("login = %s, %v; want region %s", got, err, want)
		}
	}
	if _, err := new(AWS).SignLogin(t.Context(), "kafka.example"); err == nil || !strings.Contains(err.Error(), "set AWS_REGION") {
		t.Errorf("error without a region = %v", err)
	}
}

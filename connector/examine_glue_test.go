package connector

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"cdcd/internal/test/env/awstest"
)

func TestExamineRegistries_Glue(t *testing.T) {
	denied := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"__type":"AccessDeniedException"}`, http.StatusBadRequest)
	})
	scoped := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Amz-Target") == "AWSGlue.GetSchemaVersion" {
			denied(w, r)
			return
		}
		new(awstest.Glue).ServeHTTP(w, r)
	})
	for _, c := range []struct {
		handler                http.Handler
		registry, secret, want string
		fatal                  bool
	}{
		{new(awstest.Glue), "shop", "s3cret", "is reachable", false},
		{new(awstest.Glue), "missing", "s3cret", "create-registry --registry-name missing --region eu-west-1", true},
		{new(awstest.Glue), "shop", "wrong", "check the AWS credentials", true},
		{scoped, "shop", "s3cret", `"Resource": "*"`, false},
		{http.NotFoundHandler(), "shop", "s3cret", "check the endpoint", true},
		{denied, "shop", "s3cret", "allow glue:GetRegistry", false},
	} {
		awstest.StartGlue(t, c.handler)
		t.Setenv("AWS_SECRET_ACCESS_KEY", c.secret)
		all := examineRegistries(t.Context(), parsed(t, "value.converter", "com.amazonaws.services.schemaregistry.kafkaconnect.AWSKafkaAvroConverter",
			"value.converter.region", "eu-west-1", "value.converter.registry.name", c.registry))
		if text := fmt.Sprint(all); strings.Contains(text, "credentials") != (c.secret == "wrong") || (c.want == "is reachable" && strings.Contains(text, "Resource")) {
			t.Errorf("%s: wrong advice in %s", c.want, text)
		}
		if len(all) != 1 || all[0].isFatal() != c.fatal || !strings.Contains(fmt.Sprint(all), c.want) {
			t.Errorf("got %+v, want %q", all, c.want)
		}
	}
}

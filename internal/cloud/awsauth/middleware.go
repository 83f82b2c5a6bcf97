package awsauth

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/sso"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/aws-sdk-go-v2/service/sts/types"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"cdcd/internal/problem"
)

var errEmptyResponse = problem.New("aws.empty-response", "the response contains no credentials")

func addMiddleware(s *middleware.Stack) error {
	err := s.Initialize.Add(middleware.InitializeMiddlewareFunc("cdcd", handleRequest), middleware.Before)
	return errors.Join(err, s.Deserialize.Add(middleware.DeserializeMiddlewareFunc("cdcd", limitResponse), middleware.After))
}

// maxParsedBytes limits a response that the SDK parses. A page of an S3 listing has at most 2 MB.
const maxParsedBytes = 8 << 20

// limitResponse limits every response body except an S3 object, which the caller reads.
func limitResponse(ctx context.Context, in middleware.DeserializeInput, next middleware.DeserializeHandler) (middleware.DeserializeOutput, middleware.Metadata, error) {
	out, metadata, err := next.HandleDeserialize(ctx, in)
	if r, ok := out.RawResponse.(*smithyhttp.Response); ok && err == nil {
		if isObject := middleware.GetOperationName(ctx) == "GetObject" && r.StatusCode < http.StatusMultipleChoices; !isObject {
			r.Body = http.MaxBytesReader(nil, r.Body, maxParsedBytes)
		}
	}
	return out, metadata, err
}

// handleRequest trims a web identity token, and rejects a response without credentials. The SDK
// would panic on that response, in a goroutine of its own.
func handleRequest(ctx context.Context, in middleware.InitializeInput, next middleware.InitializeHandler) (middleware.InitializeOutput, middleware.Metadata, error) {
	if request, ok := in.Parameters.(*sts.AssumeRoleWithWebIdentityInput); ok {
		request.WebIdentityToken = new(strings.TrimSpace(*request.WebIdentityToken))
	}
	out, metadata, err := next.HandleInitialize(ctx, in)
	if err == nil && lacksCredentials(out.Result) {
		err = errEmptyResponse
	}
	return out, metadata, err
}

func lacksCredentials(response any) bool {
	var c *types.Credentials
	switch r := response.(type) {
	case *sts.AssumeRoleOutput:
		c = r.Credentials
	case *sts.AssumeRoleWithWebIdentityOutput:
		c = r.Credentials
	case *sso.GetRoleCredentialsOutput:
		return r.RoleCredentials == nil
	default:
		return false
	}
	return c == nil || c.AccessKeyId == nil || c.SecretAccessKey == nil || c.SessionToken == nil || c.Expiration == nil
}

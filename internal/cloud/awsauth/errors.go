package awsauth

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os/exec"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"cdcd/internal/problem"
)

// Error reports a failure to get credentials. It does not wrap the SDK's error, which may
// contain secrets.
type Error struct {
	Refused bool // STS denied a role, so retrying does not help
	message string
}

func (e *Error) Error() string { return e.message }

// Problem implements [problem.Typed].
func (*Error) Problem() problem.Kind {
	return problem.Kind{Code: "aws.credentials"}
}

func describeError(err error) *Error {
	const prefix = "cannot get AWS credentials: "
	if process, ok := errors.AsType[*processcreds.ProviderError](err); ok {
		if exit, ok := errors.AsType[*exec.ExitError](process); ok {
			return &Error{message: prefix + "credential_process failed: " + exit.Error()}
		}
		// The SDK's message quotes the output.
		return &Error{message: prefix + "credential_process did not print valid credentials"}
	}
	op := innermostOperation(err)
	if op == nil {
		return &Error{message: prefix + strings.TrimPrefix(err.Error(), "failed to refresh cached credentials, ")}
	}
	status, code, cause := Cause(op)
	switch {
	case op.ServiceID == imds.ServiceID:
		return &Error{message: "no AWS credentials found (instance metadata: " + cause + "); " +
			"set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, select a profile, or attach a role to the instance or pod"}
	case op.ServiceID == sts.ServiceID && isRefusal(status, code):
		return &Error{true, fmt.Sprintf("AWS STS denied %s: %s; check the role's trust policy and the source credentials", op.OperationName, cause)}
	}
	return &Error{message: fmt.Sprintf("%s%s %s: %s", prefix, op.ServiceID, op.OperationName, cause)}
}

// innermostOperation returns the request that failed first, such as the one for a role's source
// credentials, or nil.
func innermostOperation(err error) (op *smithy.OperationError) {
	for errors.As(err, &op) {
		err = op.Err
	}
	return op
}

// isRefusal reports whether an STS error is permanent. STS also uses status 400 for throttling,
// for an unreachable identity provider, and for a token that its issuer has yet to renew.
func isRefusal(status int, code string) bool {
	_, throttled := retry.DefaultThrottleErrorCodes[code]
	_, timedOut := retry.DefaultRetryableErrorCodes[code]
	return (status == http.StatusBadRequest || status == http.StatusForbidden) &&
		!throttled && !timedOut && code != "IDPCommunicationError" && !strings.HasPrefix(code, "ExpiredToken")
}

// Cause returns the HTTP status and error code of a failed SDK request, if any, and a short
// description. It omits the URL and the server's message, which may quote keys and tokens.
func Cause(err error) (status int, code, description string) {
	if response, ok := errors.AsType[*smithyhttp.ResponseError](err); ok {
		status = response.HTTPStatusCode()
	}
	if api, ok := errors.AsType[smithy.APIError](err); ok && api.ErrorCode() != "" {
		return status, api.ErrorCode(), fmt.Sprintf("%.64s (HTTP status %d)", api.ErrorCode(), status)
	}
	if status >= http.StatusMultipleChoices {
		return status, "", fmt.Sprintf("HTTP status %d", status)
	}
	if status != 0 {
		return status, "", "the response is incomplete or invalid"
	}
	if request, ok := errors.AsType[*url.Error](err); ok {
		err = request.Err
	} else if send, ok := errors.AsType[*smithyhttp.RequestSendError](err); ok {
		err = send.Err
	} else if op := innermostOperation(err); op != nil {
		err = op.Err
	}
	return 0, "", err.Error()
}

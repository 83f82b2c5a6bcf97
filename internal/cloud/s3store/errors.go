package s3store

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"strings"

	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"cdcd/internal/cloud/awsauth"
	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/problem"
)

const checkAddress = "; check the endpoint, which must not contain the bucket, and the addressing style"

// describeError replaces an SDK error with a short one that contains no key. err may be nil.
func (s *store) describeError(ctx context.Context, op objectstore.Operation, err error) error {
	request, ok := errors.AsType[*smithy.OperationError](err)
	if !ok {
		return s.Annotate(op, err)
	}
	if ctx.Err() != nil {
		return s.Annotate(op, ctx.Err())
	}
	if stall, ok := errors.AsType[stallError](err); ok {
		return s.Annotate(op, stall)
	}
	if login, ok := errors.AsType[*awsauth.Error](err); ok {
		return s.Annotate(op, login)
	}
	status, code, cause := awsauth.Cause(request)
	switch region := bucketRegion(err); {
	case code == "NoSuchKey" && op == objectstore.OpList: // The server treats the bucket's name as a key.
		cause += checkAddress
	case code == "SecondLevelDomainForbidden", code == "PathStyleDomainForbidden": // Alibaba OSS, Tencent COS
		cause += "; set the store's addressing.style to virtual"
	case code == "NoSuchKey":
		return s.Annotate(op, fs.ErrNotExist)
	case code == "NoSuchBucket":
		cause += "; create the bucket"
	case region != "" && region != s.client.Options().Region && status <= http.StatusBadRequest:
		cause += fmt.Sprintf("; set the region to %.64s", region)
	case status/100 == 3, code == "AuthorizationHeaderMalformed":
		cause += "; check the region and the endpoint"
	case code == "InvalidAccessKeyId", code == "SignatureDoesNotMatch":
		cause += "; check the access key ID and the secret access key"
	case code == "AccessDenied" && strings.Contains(err.Error(), "perform: kms:"):
		cause += "; grant kms:GenerateDataKey and kms:Decrypt"
	case code == "AccessDenied":
		cause += "; grant " + permissions[op]
	case strings.Contains(cause, "unknown authority"):
		cause += "; set AWS_CA_BUNDLE to the CA's certificate file"
	}
	return s.Annotate(op, problem.New(problem.Of(err).Code, cause))
}

var permissions = map[objectstore.Operation]string{
	objectstore.OpPut: "s3:PutObject", objectstore.OpGet: "s3:GetObject", objectstore.OpList: "s3:ListBucket", objectstore.OpDelete: "s3:DeleteObject",
}

// bucketRegion returns the region that an error response names, or "".
func bucketRegion(err error) string {
	if e, ok := errors.AsType[*smithyhttp.ResponseError](err); ok {
		return e.Response.Header.Get("X-Amz-Bucket-Region")
	}
	return ""
}

package s3store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"golang.org/x/sync/errgroup"

	"cdcd/internal/cloud/awsauth"
	"cdcd/internal/cloud/objectstore"
)

// store stores objects below a prefix of an S3 bucket.
type store struct {
	objectstore.Location
	client     *s3.Client
	http       *httpClient
	encryption types.ServerSideEncryption
	kmsKeyID   *string
}

// Driver implements [objectstore.Driver].
type Driver struct {
	StallTimeout time.Duration // how long a request may make no progress; 0 for 10 s
}

// Open returns the store in a bucket. It sends no request.
func (d Driver) Open(ctx context.Context, c objectstore.Config, loc objectstore.Location) (objectstore.Store, error) {
	// The placeholder keeps the SDK from building its chain, which may fail or look up a host.
	cfg, err := awsauth.LoadConfig(ctx, config.WithRegion(c.Region), config.WithDefaultRegion("us-east-1"),
		config.WithCredentialsProvider(aws.AnonymousCredentials{}))
	if err != nil {
		return nil, fmt.Errorf("cannot open %s: %w", loc.Base, err)
	}
	s := &store{
		Location:   loc,
		http:       newHTTPClient(cfg.HTTPClient.(*awshttp.BuildableClient).GetTransport(), cmp.Or(d.StallTimeout, 10*time.Second)),
		encryption: types.ServerSideEncryption(c.Encryption),
	}
	if c.KMSKeyID != "" {
		s.kmsKeyID = &c.KMSKeyID
	}
	s.client = s3.NewFromConfig(cfg, useCommonSubset, func(o *s3.Options) {
		o.HTTPClient, o.Credentials = s.http, newCredentials(c, cfg.Region)
		if c.Endpoint != "" {
			o.BaseEndpoint = &c.Endpoint
		}
		o.UsePathStyle = c.Addressing == "path" || (c.Addressing == "" && o.BaseEndpoint != nil)
	})
	return s, nil
}

func newCredentials(c objectstore.Config, region string) aws.CredentialsProvider {
	if c.AccessKeyID != "" {
		return credentials.NewStaticCredentialsProvider(c.AccessKeyID, c.SecretAccessKey, "")
	}
	var provider awsauth.Provider
	return aws.NewCredentialsCache(aws.CredentialsProviderFunc(func(ctx context.Context) (aws.Credentials, error) {
		keys, err := provider.Retrieve(ctx, awsauth.Options{DefaultRegion: region})
		// The short lifetime avoids reading the shared files for each request.
		keys.CanExpire, keys.Expires = true, time.Now().Add(10*time.Second)
		return keys, err
	}))
}

func (s *store) Close() error {
	s.http.transport.CloseIdleConnections()
	return nil
}

func (s *store) Get(ctx context.Context, key string) (io.ReadCloser, error) {
	if err := objectstore.ValidateKeys(key); err != nil {
		return nil, s.Annotate(objectstore.OpGet, err)
	}
	out, err := s.client.GetObject(ctx, &s3.GetObjectInput{Bucket: &s.Bucket, Key: new(s.Path + key)})
	if err != nil {
		return nil, s.describeError(ctx, objectstore.OpGet, err)
	}
	return objectReader{out.Body, s.Location}, nil
}

// Exists reports whether a HEAD request finds an object. A rejection has no body, so only Get can
// distinguish a missing object from a missing bucket or permission.
func (s *store) Exists(ctx context.Context, key string) (bool, error) {
	_, err := s.client.HeadObject(ctx, &s3.HeadObjectInput{Bucket: &s.Bucket, Key: new(s.Path + key)})
	if e, ok := errors.AsType[*awshttp.ResponseError](err); ok && e.HTTPStatusCode() >= http.StatusMultipleChoices {
		return false, nil
	}
	return err == nil, s.describeError(ctx, objectstore.OpGet, err)
}

// objectReader adds the store to read errors.
type objectReader struct {
	io.ReadCloser
	store objectstore.Location
}

func (r objectReader) Read(p []byte) (int, error) {
	n, err := r.ReadCloser.Read(p)
	if !errors.Is(err, io.EOF) {
		err = r.store.Annotate(objectstore.OpGet, err)
	}
	return n, err
}

// concurrentDeletes is the number of requests that Delete has in flight.
const concurrentDeletes = 16

// Delete sends one request for each key. Some compatible stores lack DeleteObjects, and others
// disagree on its checksum.
func (s *store) Delete(ctx context.Context, keys ...string) error {
	if err := objectstore.ValidateKeys(keys...); err != nil {
		return s.Annotate(objectstore.OpDelete, err)
	}
	group, ctx := errgroup.WithContext(ctx)
	for first := range min(len(keys), concurrentDeletes) {
		group.Go(func() error {
			for i := first; i < len(keys); i += concurrentDeletes {
				_, err := s.client.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: &s.Bucket, Key: new(s.Path + keys[i])})
				if err := s.describeError(ctx, objectstore.OpDelete, err); err != nil && !errors.Is(err, fs.ErrNotExist) {
					return err
				}
			}
			return nil
		})
	}
	return group.Wait()
}

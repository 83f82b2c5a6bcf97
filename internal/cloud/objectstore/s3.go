package objectstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"golang.org/x/sync/errgroup"

	"cdcd/internal/cloud/awsauth"
)

// s3Store stores objects below a prefix of an S3 bucket.
type s3Store struct {
	location
	client     *s3.Client
	http       *httpClient
	encryption types.ServerSideEncryption
	kmsKeyID   *string
}

func openBucket(ctx context.Context, c Config, loc location) (Store, error) { //nolint:iface // Open must not return a typed nil
	// The placeholder keeps the SDK from building its chain, which may fail or look up a host.
	cfg, err := awsauth.LoadConfig(ctx, config.WithRegion(c.Region), config.WithDefaultRegion("us-east-1"),
		config.WithCredentialsProvider(aws.AnonymousCredentials{}))
	if err != nil {
		return nil, fmt.Errorf("cannot open %s: %w", loc.base, err)
	}
	s := &s3Store{
		location:   loc,
		http:       newHTTPClient(cfg.HTTPClient.(*awshttp.BuildableClient).GetTransport()),
		encryption: types.ServerSideEncryption(c.Encryption),
	}
	if c.KMSKeyID != "" {
		s.kmsKeyID = &c.KMSKeyID
	}
	s.client = s3.NewFromConfig(cfg, func(o *s3.Options) {
		o.HTTPClient, o.Credentials = s.http, newCredentials(c, cfg.Region)
		if c.Endpoint != "" {
			o.BaseEndpoint = &c.Endpoint
		}
		o.UsePathStyle = o.BaseEndpoint != nil
		// Some compatible stores reject trailing checksums, or store them as content.
		// Uploads send Content-MD5 instead.
		o.RequestChecksumCalculation = aws.RequestChecksumCalculationWhenRequired
		o.ResponseChecksumValidation = aws.ResponseChecksumValidationWhenRequired
	})
	return s, nil
}

func newCredentials(c Config, region string) aws.CredentialsProvider {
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

func (s *s3Store) Close() error {
	s.http.transport.CloseIdleConnections()
	return nil
}

func (s *s3Store) Get(ctx context.Context, key string) (io.ReadCloser, error) {
	if err := validateKeys(key); err != nil {
		return nil, s.annotate(opGet, err)
	}
	out, err := s.client.GetObject(ctx, &s3.GetObjectInput{Bucket: &s.bucket, Key: new(s.path + key)})
	if err != nil {
		return nil, s.describeError(ctx, opGet, err)
	}
	return objectReader{out.Body, s.location}, nil
}

// objectReader adds the store to read errors.
type objectReader struct {
	io.ReadCloser
	store location
}

func (r objectReader) Read(p []byte) (int, error) {
	n, err := r.ReadCloser.Read(p)
	if !errors.Is(err, io.EOF) {
		err = r.store.annotate(opGet, err)
	}
	return n, err
}

func (s *s3Store) List(ctx context.Context, prefix string) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
		in := s3.ListObjectsV2Input{Bucket: &s.bucket, Prefix: new(s.path + prefix)}
		for {
			page, err := s.client.ListObjectsV2(ctx, &in)
			if err != nil {
				yield(Object{}, s.describeError(ctx, opList, err))
				return
			}
			for _, o := range page.Contents {
				// A console's directory marker, such as "a/", is not a valid key.
				key, ok := strings.CutPrefix(aws.ToString(o.Key), s.path)
				if ok && validPath(key) && !yield(Object{key, aws.ToInt64(o.Size), aws.ToTime(o.LastModified)}, nil) {
					return
				}
			}
			if !aws.ToBool(page.IsTruncated) {
				return
			}
			if next := aws.ToString(page.NextContinuationToken); next == "" || next == aws.ToString(in.ContinuationToken) {
				yield(Object{}, s.annotate(opList, errors.New("the server does not support paging with ListObjectsV2")))
				return
			}
			in.ContinuationToken = page.NextContinuationToken
		}
	}
}

// concurrentDeletes is the number of requests that Delete has in flight.
const concurrentDeletes = 16

// Delete sends one request for each key. Some compatible stores lack DeleteObjects, and others
// disagree on its checksum.
func (s *s3Store) Delete(ctx context.Context, keys ...string) error {
	if err := validateKeys(keys...); err != nil {
		return s.annotate(opDelete, err)
	}
	group, ctx := errgroup.WithContext(ctx)
	for first := range min(len(keys), concurrentDeletes) {
		group.Go(func() error {
			for i := first; i < len(keys); i += concurrentDeletes {
				_, err := s.client.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: &s.bucket, Key: new(s.path + keys[i])})
				if err := s.describeError(ctx, opDelete, err); err != nil && !errors.Is(err, fs.ErrNotExist) {
					return err
				}
			}
			return nil
		})
	}
	return group.Wait()
}

package s3store

import (
	"bytes"
	"context"
	"crypto/md5" //nolint:gosec // Content-MD5 only detects corruption
	"encoding/base64"
	"errors"
	"fmt"
	"io"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"cdcd/internal/cloud/objectstore"
)

// PartSize is the size of each part of a multipart upload.
const PartSize = 8 << 20

const (
	maxParts   = 10_000  // S3's limit for one upload
	maxPutSize = 5 << 30 // S3's limit for one request
)

func (s *store) Put(ctx context.Context, key string, r io.Reader) error {
	if err := objectstore.ValidateKeys(key); err != nil {
		return s.Annotate(objectstore.OpPut, err)
	}
	return s.describeError(ctx, objectstore.OpPut, s.upload(ctx, s.Path+key, r))
}

// upload prefers a single request, which leaves no parts behind if the process is killed.
func (s *store) upload(ctx context.Context, key string, r io.Reader) error {
	content, ok := r.(*bytes.Reader)
	if !ok || int64(content.Len()) > maxPutSize {
		part := bytes.NewBuffer(make([]byte, 0, PartSize+bytes.MinRead))
		if err := readPart(part, r); err != nil {
			return err
		}
		if part.Len() == PartSize {
			return s.uploadParts(ctx, key, part, r)
		}
		content = bytes.NewReader(part.Bytes())
	}
	// An idle connection references its last request, which would keep the content in memory.
	content = new(*content)
	defer content.Reset(nil)
	out, err := s.client.PutObject(ctx, &s3.PutObjectInput{
		Bucket: &s.Bucket, Key: &key, Body: content, ContentMD5: contentMD5(*content),
		ServerSideEncryption: s.encryption, SSEKMSKeyId: s.kmsKeyID,
	})
	if err == nil && out.ETag == nil { // The SDK accepts status 200 from any web server.
		return errors.New("the response has no ETag, so the server is not an S3 store; check the endpoint")
	}
	return err
}

// uploadParts uploads the first part and then the rest, reusing the part's buffer.
func (s *store) uploadParts(ctx context.Context, key string, part *bytes.Buffer, rest io.Reader) (err error) {
	upload, err := s.client.CreateMultipartUpload(ctx, &s3.CreateMultipartUploadInput{
		Bucket: &s.Bucket, Key: &key, ServerSideEncryption: s.encryption, SSEKMSKeyId: s.kmsKeyID,
	})
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.http.stallTimeout/3)
			defer cancel()
			// If this fails too, only the bucket's lifecycle rule removes the parts.
			_, _ = s.client.AbortMultipartUpload(ctx, &s3.AbortMultipartUploadInput{Bucket: &s.Bucket, Key: &key, UploadId: upload.UploadId})
		}
	}()
	var parts []types.CompletedPart
	for part.Len() > 0 {
		if len(parts) == maxParts {
			return fmt.Errorf("the object exceeds the upload limit of %d parts of %d bytes each", maxParts, PartSize)
		}
		number, content := int32(len(parts)+1), bytes.NewReader(part.Bytes())
		out, err := s.client.UploadPart(ctx, &s3.UploadPartInput{
			Bucket: &s.Bucket, Key: &key, UploadId: upload.UploadId, PartNumber: &number, Body: content, ContentMD5: contentMD5(*content),
		})
		if err != nil {
			return err
		}
		parts = append(parts, types.CompletedPart{ETag: out.ETag, PartNumber: &number})
		if err := readPart(part, rest); err != nil {
			return err
		}
	}
	_, err = s.client.CompleteMultipartUpload(ctx, &s3.CompleteMultipartUploadInput{
		Bucket: &s.Bucket, Key: &key, UploadId: upload.UploadId, MultipartUpload: &types.CompletedMultipartUpload{Parts: parts},
	}, func(o *s3.Options) {
		// A server may copy all parts before it responds.
		o.HTTPClient = &httpClient{s.http.transport, s.http.commitTimeout(int64(len(parts)) * PartSize)}
	})
	return err
}

// readPart replaces the content of part with up to PartSize bytes from r.
func readPart(part *bytes.Buffer, r io.Reader) error {
	part.Reset()
	_, err := part.ReadFrom(io.LimitReader(r, PartSize))
	return err
}

// contentMD5 returns the checksum of the unread bytes. It advances only its copy of the reader.
func contentMD5(r bytes.Reader) *string {
	hash := md5.New()      //nolint:gosec // Content-MD5 only detects corruption
	_, _ = r.WriteTo(hash) // A hash never fails.
	return new(base64.StdEncoding.EncodeToString(hash.Sum(nil)))
}

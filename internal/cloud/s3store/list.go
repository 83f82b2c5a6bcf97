package s3store

import (
	"context"
	"errors"
	"iter"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"cdcd/internal/cloud/objectstore"
)

func (s *store) List(ctx context.Context, prefix string) iter.Seq2[objectstore.Object, error] {
	return func(yield func(objectstore.Object, error) bool) {
		for cursor := new(listCursor); cursor != nil; {
			objects, next, err := s.listPage(ctx, s.Path+prefix, *cursor)
			if err != nil {
				yield(objectstore.Object{}, s.describeError(ctx, objectstore.OpList, err))
				return
			}
			for _, o := range objects {
				// A console's directory marker, such as "a/", is not a valid key.
				key, ok := strings.CutPrefix(aws.ToString(o.Key), s.Path)
				if ok && objectstore.ValidKey(key) && !yield(objectstore.Object{Key: key, Size: aws.ToInt64(o.Size), Modified: aws.ToTime(o.LastModified)}, nil) {
					return
				}
			}
			cursor = next
		}
	}
}

// listCursor selects a page of a listing. A store without ListObjectsV2 treats that request as
// ListObjects and returns no token, so the listing continues with a marker.
type listCursor struct {
	token  *string
	marker string // the previous page's last key
}

// listPage returns a page's objects and the next page's cursor, which is nil at the end.
func (s *store) listPage(ctx context.Context, prefix string, c listCursor) ([]types.Object, *listCursor, error) {
	page, err := s.requestPage(ctx, prefix, c)
	if err != nil {
		return nil, nil, err
	}
	objects, token := page.Contents, aws.ToString(page.NextContinuationToken)
	switch {
	case page.Name == nil && page.IsTruncated == nil && len(objects) == 0:
		// The SDK accepts any document, such as the list of buckets, as an empty page.
		return nil, nil, errors.New("the response is not a list of objects" + checkAddress)
	case !aws.ToBool(page.IsTruncated):
		return objects, nil, nil
	case token != "" && token != aws.ToString(c.token):
		return objects, &listCursor{token: &token}, nil
	case token == "" && len(objects) > 0 && aws.ToString(objects[0].Key) > c.marker:
		return objects, &listCursor{marker: aws.ToString(objects[len(objects)-1].Key)}, nil
	}
	return nil, nil, errors.New("the server does not support paging through object lists; check that it is compatible with S3")
}

func (s *store) requestPage(ctx context.Context, prefix string, c listCursor) (*s3.ListObjectsV2Output, error) {
	if c.marker == "" {
		return s.client.ListObjectsV2(ctx, &s3.ListObjectsV2Input{Bucket: &s.Bucket, Prefix: &prefix, ContinuationToken: c.token})
	}
	page, err := s.client.ListObjects(ctx, &s3.ListObjectsInput{Bucket: &s.Bucket, Prefix: &prefix, Marker: &c.marker})
	if err != nil {
		return nil, err
	}
	return &s3.ListObjectsV2Output{Name: page.Name, Contents: page.Contents, IsTruncated: page.IsTruncated}, nil
}

package objectstore_test

import (
	"bytes"
	"context"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/cloud/s3store"
	"cdcd/internal/test/env/awstest"
	"cdcd/internal/test/env/s3test"
)

func mockBucket(t *testing.T, handler http.HandlerFunc) objectstore.Config {
	t.Helper()
	return objectstore.Config{URL: "s3://bucket", Endpoint: awstest.Start(t, handler), AccessKeyID: "id", SecretAccessKey: "s3cret"}
}

// acceptUpload responds to every request of an upload.
func acceptUpload(w http.ResponseWriter, r *http.Request) {
	_, _ = io.Copy(io.Discard, r.Body)
	w.Header().Set("ETag", "1")
	_, _ = io.WriteString(w, "<Result><UploadId>1</UploadId></Result>")
}

// stream returns a reader whose length Put does not know.
func stream(size int) io.Reader { return bytes.NewBuffer(make([]byte, size)) }

func TestS3_ServerFaults(t *testing.T) {
	awstest.Start(t, http.NotFound)
	server := s3test.Start(t)
	good := server.Bucket(t)
	for want, change := range map[string]func(*objectstore.Config){
		"SignatureDoesNotMatch":    func(c *objectstore.Config) { c.SecretAccessKey += "x" },
		"create the bucket":        func(c *objectstore.Config) { c.URL += "x" },
		"the region":               func(c *objectstore.Config) { c.Region = "eu-west-1" },
		"no AWS credentials found": func(c *objectstore.Config) { c.AccessKeyID, c.SecretAccessKey = "", "" },
	} {
		c := good
		change(&c)
		for _, err := range tryAll(t.Context(), open(t, c)) {
			wantError(t, err, want)
		}
	}

	s := open(t, good)
	stalled, err := objectstore.Open(t.Context(), good, s3store.Driver{StallTimeout: 50 * time.Millisecond})
	must(t, err)
	defer stalled.Close()
	must(t, s.Put(t.Context(), "a", strings.NewReader("x")))
	server.Pause()
	for _, err := range append(tryAll(t.Context(), stalled), stalled.Put(t.Context(), privateKey, stream(7<<20))) {
		wantError(t, err, "no progress for 50ms")
	}
	server.Resume()
	server.Kill()
	wantError(t, s.Put(t.Context(), privateKey, stream(1)), "connection refused")
	server.Restart()
	wantContent(t, s, "a", []byte("x"))
}

// Over TLS the signature does not cover the content, so only Content-MD5 detects corruption.
func TestS3_PrivateCAAndCorruption(t *testing.T) {
	awstest.Start(t, http.NotFound)
	c := s3test.Start(t).Bucket(t)
	target, err := url.Parse(c.Endpoint)
	must(t, err)
	front := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, privateKey) {
			body[0]++
		}
		if r.Header.Get("X-Amz-Trailer") != "" || r.ProtoMajor != 1 {
			t.Errorf("request uses %s with headers %v", r.Proto, r.Header)
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		httputil.NewSingleHostReverseProxy(target).ServeHTTP(w, r)
	}))
	front.EnableHTTP2 = true
	front.StartTLS()
	defer front.Close()
	c.Endpoint = front.URL
	wantError(t, open(t, c).Put(t.Context(), "a", stream(1)), "set AWS_CA_BUNDLE")

	awstest.SetFile(t, "AWS_CA_BUNDLE", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: front.Certificate().Raw})))
	s := open(t, c)
	for _, size := range []int{1, s3store.PartSize + 1} {
		must(t, s.Put(t.Context(), "a", stream(size)))
		wantError(t, s.Put(t.Context(), privateKey, stream(size)), "BadDigest")
	}
	wantKeys(t, s, "", "a")
}

func TestS3_Defaults(t *testing.T) {
	endpoint := awstest.Start(t, func(w http.ResponseWriter, r *http.Request) {
		switch auth := r.Header.Get("Authorization"); {
		case r.URL.Path == "/container":
			awstest.ServeCredentials(w, r)
		case r.URL.Path != "/bucket/p/a" || !strings.Contains(auth, "=container/") || !strings.Contains(auth, "/us-east-1/"):
			t.Errorf("request for %s with %s", r.URL, auth)
		default:
			acceptUpload(w, r)
		}
	})
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", endpoint+"/container")
	// The SDK would use the path style for an IP address anyway.
	t.Setenv("AWS_ENDPOINT_URL", strings.Replace(endpoint, "127.0.0.1", "localhost", 1))
	must(t, open(t, objectstore.Config{URL: "s3://bucket/p/"}).Put(t.Context(), "a", stream(1)))
}

func TestS3_Encryption(t *testing.T) {
	c := mockBucket(t, func(w http.ResponseWriter, r *http.Request) {
		const header = "X-Amz-Server-Side-Encryption"
		encrypted := r.Header.Get(header) == "aws:kms" && r.Header.Get(header+"-Aws-Kms-Key-Id") == "key"
		if encrypted == r.URL.Query().Has("uploadId") { // S3 accepts the headers only on the first request.
			t.Errorf("%s %s: encrypted = %t", r.Method, r.URL, encrypted)
		}
		acceptUpload(w, r)
	})
	c.Encryption, c.KMSKeyID = "aws:kms", "key"
	for _, r := range []io.Reader{bytes.NewReader(nil), stream(1), stream(s3store.PartSize + 1)} {
		must(t, open(t, c).Put(t.Context(), "a", r))
	}
}

func TestS3_UploadMemory(t *testing.T) {
	s := open(t, mockBucket(t, acceptUpload))
	data := make([]byte, 6*s3store.PartSize)
	for r, limit := range map[io.Reader]uint64{bytes.NewReader(data): 2 << 20, bytes.NewBuffer(data): 2 * s3store.PartSize} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		must(t, s.Put(t.Context(), "a", r))
		runtime.ReadMemStats(&after)
		if got := after.TotalAlloc - before.TotalAlloc; got > limit {
			t.Errorf("Put(%T) allocated %d bytes, want at most %d", r, got, limit)
		}
	}
}

func TestS3_AbortsUpload(t *testing.T) {
	for _, want := range []string{"context canceled", "InvalidPart"} {
		ctx, cancel := context.WithCancel(t.Context())
		var aborted atomic.Bool
		s := open(t, mockBucket(t, func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.Method == http.MethodDelete:
				aborted.Store(true)
			case r.Method == http.MethodPut && want == "context canceled":
				cancel()
			case r.Method == http.MethodPost && r.URL.Query().Has("uploadId"):
				_, _ = io.WriteString(w, "<Error><Code>InvalidPart</Code></Error>") // S3 may fail with status 200.
			default:
				acceptUpload(w, r)
			}
		}))
		wantError(t, s.Put(ctx, privateKey, stream(s3store.PartSize+1)), want)
		cancel()
		if !aborted.Load() {
			t.Errorf("the upload was not aborted after %s", want)
		}
	}
}

func TestS3_Retries(t *testing.T) {
	var attempts atomic.Int32
	s := open(t, mockBucket(t, func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); attempts.Add(1) <= 4 || string(body) != "value" {
			http.Error(w, "<Error><Code>SlowDown</Code></Error>", http.StatusServiceUnavailable)
		} else {
			acceptUpload(w, r)
		}
	}))
	wantError(t, s.Put(t.Context(), privateKey, strings.NewReader("value")), "cannot write to s3://bucket: SlowDown (HTTP status 503)")
	must(t, s.Put(t.Context(), privateKey, strings.NewReader("value")))
}

func TestS3_ErrorHints(t *testing.T) {
	respond := func(status int, code, region string) []error {
		return tryAll(t.Context(), open(t, mockBucket(t, func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("X-Amz-Bucket-Region", region)
			http.Error(w, fmt.Sprintf("<Error><Code>%s</Code><Message>%s</Message></Error>", code, r.URL.Path), status)
		})))
	}
	for i, err := range respond(http.StatusForbidden, "AccessDenied", "us-east-1") {
		wantError(t, err, "grant s3:"+[]string{"PutObject", "GetObject", "ListBucket", "DeleteObject"}[i])
	}
	for _, err := range respond(http.StatusMovedPermanently, "PermanentRedirect", "eu-west-1") {
		wantError(t, err, "set the region to eu-west-1")
	}
	must(t, respond(http.StatusNotFound, "NoSuchKey", "")[3])
}

func TestS3_Paging(t *testing.T) {
	s := open(t, mockBucket(t, func(w http.ResponseWriter, r *http.Request) {
		const more = "<IsTruncated>true</IsTruncated>"
		_, _ = fmt.Fprintf(w, "<ListBucketResult>%s</ListBucketResult>", map[string]string{
			"":       "<Contents><Key>a</Key></Contents><NextContinuationToken>1</NextContinuationToken>" + more,
			"1":      "<Contents><Key>b/</Key></Contents><NextContinuationToken>2</NextContinuationToken>" + more,
			"2":      "<Contents><Key>c</Key></Contents>",
			"broken": more,
		}[r.FormValue("prefix")+r.FormValue("continuation-token")])
	}))
	wantKeys(t, s, "", "a", "c")
	_, err := list(t.Context(), s, "broken")
	wantError(t, err, "does not support paging")
}

func TestS3_PagingWithoutVersion2(t *testing.T) {
	s := open(t, mockBucket(t, func(w http.ResponseWriter, r *http.Request) {
		key := map[string]string{"": "a", "a": "b/", "b/": "c"}[r.FormValue("marker")]
		if r.FormValue("prefix") != "" { // The server ignores the marker too.
			key = "a"
		}
		_, _ = fmt.Fprintf(w, "<ListBucketResult><Contents><Key>%s</Key></Contents><IsTruncated>%t</IsTruncated></ListBucketResult>", key, key != "c")
	}))
	wantKeys(t, s, "", "a", "c")
	_, err := list(t.Context(), s, "a")
	wantError(t, err, "does not support paging")
}

func TestS3_WrongAddressIsNotAnEmptyStore(t *testing.T) {
	for body, status := range map[string]int{
		"": http.StatusOK, "<ListAllMyBucketsResult><Buckets/></ListAllMyBucketsResult>": http.StatusOK,
		"<Error><Code>NoSuchKey</Code></Error>": http.StatusNotFound,
	} {
		_, err := list(t.Context(), open(t, mockBucket(t, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(status)
			_, _ = io.WriteString(w, body)
		})), "")
		wantError(t, err, "addressing style")
	}
}

// A web console or a proxy's default page may respond to every request with status 200.
func TestS3_EndpointIsNotS3(t *testing.T) {
	s := open(t, mockBucket(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "<html></html>") }))
	wantError(t, s.Put(t.Context(), privateKey, stream(1)), "check the endpoint")
}

func TestS3_StaticKeysIgnoreTheChain(t *testing.T) {
	c := mockBucket(t, acceptUpload)
	awstest.SetFile(t, "AWS_WEB_IDENTITY_TOKEN_FILE", "a token without a role")
	must(t, open(t, c).Put(t.Context(), "a", stream(1)))
}

func TestS3_LimitsResponsesExceptObjects(t *testing.T) {
	const size = 9 << 20
	s := open(t, mockBucket(t, func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "<ListBucketResult>"+strings.Repeat(" ", size)+"</ListBucketResult>")
	}))
	_, err := list(t.Context(), s, "")
	wantError(t, err, "the response is incomplete or invalid")
	object, err := s.Get(t.Context(), "a")
	must(t, err)
	defer object.Close()
	if n, err := io.Copy(io.Discard, object); n < size || err != nil {
		t.Errorf("read %d bytes of the object: %v", n, err)
	}
}

func TestS3_Exists(t *testing.T) {
	for _, status := range []int{http.StatusOK, http.StatusNotFound, http.StatusForbidden} {
		s := open(t, mockBucket(t, func(w http.ResponseWriter, r *http.Request) {
			w.WriteHeader(status)
			if r.Method != http.MethodHead || r.URL.Path != "/bucket/a" {
				t.Errorf("got %s %s", r.Method, r.URL)
			}
		})).(interface {
			Exists(context.Context, string) (bool, error)
		})
		if exists, err := s.Exists(t.Context(), "a"); exists != (status == http.StatusOK) || err != nil {
			t.Errorf("status %d: got %v, %v", status, exists, err)
		}
	}
}

package s3store

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/internal/test/env/virtual"
)

// TestHTTPClient_Progress uses a fake clock and an in-memory connection.
func TestHTTPClient_Progress(t *testing.T) {
	const slow, stalled = 9 * time.Second, time.Minute
	for name, test := range map[string]struct {
		upload, commit, download, caller time.Duration
		fails                            bool
	}{
		"slow":             {upload: slow, commit: 11 * time.Second, download: slow},
		"slow caller":      {caller: stalled},
		"stalled upload":   {upload: stalled, fails: true},
		"no response":      {commit: stalled, fails: true},
		"stalled download": {download: stalled, fails: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			conn, server := net.Pipe()
			go func() {
				defer server.Close()
				r, _ := http.ReadRequest(bufio.NewReader(server))
				for range 4 {
					virtual.Sleep(test.upload)
					_, _ = io.CopyN(io.Discard, r.Body, PartSize/2)
				}
				virtual.Sleep(test.commit)
				for _, text := range []string{"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n", "a", "b"} {
					_, _ = io.WriteString(server, text)
					virtual.Sleep(test.download)
				}
			}()
			client := httpClient{&http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return conn, nil }}, 10 * time.Second}
			r, _ := http.NewRequest(http.MethodPut, "http://localhost", bytes.NewReader(make([]byte, 2*PartSize)))
			response, err := client.Do(r)
			if err == nil {
				defer response.Body.Close()
				virtual.Sleep(test.caller)
				_, err = io.ReadAll(response.Body)
			}
			if _, stall := errors.AsType[stallError](err); stall != test.fails || (!stall && err != nil) {
				t.Errorf("%s: error = %v", name, err)
			}
			virtual.Sleep(time.Hour) // lets the server finish
		})
	}
}

package e2e

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/machine"
	"cdcd/internal/test/env/mysqltest"
)

// TestHTTP_SlowAndLargeClients: clients that send a byte now and then, more of them than
// are served, and bodies of 100 MB are refused, and hold up no change.
func TestHTTP_SlowAndLargeClients(t *testing.T) {
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MySQL97)
	db, kafka := server.Database(t), kafkatest.Fake(t)
	server.Exec(t, "CREATE TABLE "+db+".t (id INT PRIMARY KEY, note TEXT)")
	d := newDaemon(t, kafka.Bootstrap(), following(t, server, db, 7712, nil))
	d.Start()
	d.streams("it")

	rows, next := map[string]int{}, 0
	arrive := func(what string) {
		t.Helper()
		var took []time.Duration
		for range 20 {
			next++
			rows[strconv.Itoa(next)] = 1
			began := time.Now()
			insert(t, server, db+".t", next)
			d.delivers(kafka, "it."+db+".t", rows)
			took = append(took, time.Since(began)) //nolint:forbidigo // a reported measurement
		}
		slices.Sort(took)
		t.Logf("%s: a row arrives after %s, the slowest after %s", what, took[len(took)/2].Round(time.Millisecond), took[len(took)-1].Round(time.Millisecond))
	}
	arrive("before")

	var slow, large sync.WaitGroup
	for i := range openFiles(t, 10_000) { // ten times as many as are served
		c, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", d.HTTP())
		if err != nil {
			t.Fatal(err)
		}
		slow.Go(func() { drip(c, i%10 == 0) })
	}
	arrive("meanwhile")
	slow.Wait() // the server has ended them all
	for range 4 {
		large.Go(func() {
			code := sendLarge(t, d.HTTP())
			if code != http.StatusRequestEntityTooLarge && code != 0 {
				t.Errorf("100 MB are answered with %d", code)
			}
		})
	}
	large.Wait()
	if code, text := d.Get("/healthz"); code != http.StatusOK {
		t.Errorf("/healthz: %d %s", code, text)
	}
	if peak, err := machine.PeakRSS(d.PID()); err != nil || peak > 300<<20 {
		t.Errorf("%d MB were in use, %v", peak>>20, err)
	}
}

// openFiles is a number of connections, or less where this process may not have so many.
func openFiles(t *testing.T, wanted int) int {
	t.Helper()
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	return min(wanted, int(min(limit.Cur, 1<<20))*3/4)
}

// drip sends the headers of a request byte by byte, or nothing, until the server ends it.
func drip(c net.Conn, sends bool) {
	defer c.Close()
	for b := range strings.SplitSeq("GET /connectors HTTP/1.1\r\nHost: localhost\r\nX-Name: "+strings.Repeat("x", 1000), "") {
		if sends {
			if _, err := io.WriteString(c, b); err != nil {
				return
			}
		}
		_ = c.SetReadDeadline(time.Now().Add(time.Second))
		if _, err := c.Read(make([]byte, 1<<10)); err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			return
		}
	}
}

// sendLarge asks for a connector whose configuration has 100 MB. The code is 0 where the
// server went away before all was sent, as it may.
func sendLarge(t *testing.T, address string) int {
	t.Helper()
	body := io.MultiReader(strings.NewReader(`{"name": "`), io.LimitReader(endlessly('x'), 100<<20))
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+address+"/connectors", body)
	if err != nil {
		t.Error(err)
		return 0
	}
	r.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		return 0
	}
	defer resp.Body.Close()
	return resp.StatusCode
}

// endlessly is one byte again and again.
type endlessly byte

func (b endlessly) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = byte(b)
	}
	return len(p), nil
}

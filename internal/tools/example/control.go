package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// A client sends a line with a scenario's name, and receives the narration. The last line starts
// with passPrefix only if the claim is true.
const passPrefix = "PASS: "

// listen opens the control socket. It replaces a socket that a killed process left behind.
func listen(ctx context.Context, socket string) (net.Listener, error) {
	if conn, err := new(net.Dialer).DialContext(ctx, "unix", socket); err == nil {
		conn.Close()
		return nil, errors.New("the shop is already running; press Ctrl-C in its terminal first")
	}
	if err := errors.Join(os.MkdirAll(filepath.Dir(socket), 0o755), os.RemoveAll(socket)); err != nil {
		return nil, err
	}
	return new(net.ListenConfig).Listen(ctx, "unix", socket)
}

// serveScenarios runs one scenario at a time until ctx is done. A scenario finishes even if its
// client disconnects, so that it leaves no server stopped.
func serveScenarios(ctx context.Context, listener net.Listener, s *shop) error {
	defer context.AfterFunc(ctx, func() { listener.Close() })()
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		var name string
		_ = conn.SetReadDeadline(time.Now().Add(10 * time.Second)) // if this fails, so does the read
		if _, err := fmt.Fscanln(conn, &name); err == nil {
			s.runScenario(ctx, name, func(format string, args ...any) { _, _ = fmt.Fprintf(conn, format+"\n", args...) })
		}
		conn.Close()
	}
}

// requestScenario copies a scenario's narration to out, and returns an error unless it passed.
func requestScenario(ctx context.Context, socket, name string, out io.Writer) error {
	conn, err := new(net.Dialer).DialContext(ctx, "unix", socket)
	if err != nil {
		return fmt.Errorf("the shop is not running; run make example in another terminal: %w", err)
	}
	defer conn.Close()
	if _, err := fmt.Fprintln(conn, name); err != nil {
		return err
	}
	passed, lines := false, bufio.NewScanner(io.TeeReader(conn, out))
	for lines.Scan() {
		passed = strings.HasPrefix(lines.Text(), passPrefix)
	}
	if !passed {
		return errors.Join(fmt.Errorf("scenario %s failed", name), lines.Err())
	}
	return lines.Err()
}

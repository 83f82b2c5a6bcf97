package mysqlbridge

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

const (
	realTimeout  = time.Minute // limits each wait for a process
	pollInterval = time.Millisecond
)

// socket is a connection to a process.
type socket struct{ *net.TCPConn }

func dialProcess(address string) (socket, error) {
	remote, err := net.ResolveTCPAddr("tcp", address)
	if err != nil {
		return socket{}, err
	}
	conn, err := net.DialTCP("tcp", nil, remote)
	return socket{conn}, err
}

// Read fails after realTimeout. The runtime converts a socket's deadline to a duration, which
// elapses in real time even in a bubble.
func (s socket) Read(b []byte) (int, error) {
	if err := s.SetReadDeadline(time.Now().Add(realTimeout)); err != nil {
		return 0, err
	}
	return s.TCPConn.Read(b)
}

// isReadable waits up to a real duration until Read would not block.
func (s socket) isReadable(timeout time.Duration) bool {
	raw, err := s.SyscallConn()
	if err != nil || s.SetReadDeadline(time.Now().Add(cmp.Or(timeout, realTimeout))) != nil {
		return true
	}
	readable := false
	_ = raw.Read(func(fd uintptr) bool { // fails at the deadline
		_, _, err := syscall.Recvfrom(int(fd), make([]byte, 1), syscall.MSG_PEEK)
		readable = !errors.Is(err, syscall.EAGAIN)
		return readable || timeout == 0
	})
	return readable
}

func realNow() time.Time {
	var now syscall.Timeval
	_ = syscall.Gettimeofday(&now) // fails only for an invalid pointer
	return time.Unix(now.Unix())
}

func realSleep(d time.Duration) {
	syscall.Select(0, nil, nil, nil, new(syscall.NsecToTimeval(int64(d)))) //nolint:errcheck // a signal may end the sleep early
}

// await polls in real time until done returns true or the server fails.
func (s *Server) await(what string, done func() bool) {
	deadline := realNow().Add(realTimeout)
	for s.err == nil && !done() {
		if realNow().After(deadline) {
			s.check("wait for "+what, os.ErrDeadlineExceeded)
		}
		realSleep(pollInterval)
	}
}

// awaitScheduled waits until each runnable session thread has run and blocked again. It ignores
// InnoDB's background threads, which may spin. Without /proc, it can only allow some time.
func (s *Server) awaitScheduled() {
	files := s.listThreadFiles()
	if len(files) == 0 {
		realSleep(20 * pollInterval)
	}
	for _, file := range files {
		s.await("a thread to block", func() bool {
			stat, _ := os.ReadFile(file) // the thread may have exited
			return !bytes.Contains(stat, []byte(") R ")) || bytes.Contains(stat, []byte("(ib_"))
		})
	}
}

// listThreadFiles returns the files that contain the names and states of the threads. MariaDB does
// not name its threads, but lists those of its sessions.
func (s *Server) listThreadFiles() (files []string) {
	threads := []string{"*"}
	if s.isMariaDB() {
		threads = strings.Split(s.query("SELECT GROUP_CONCAT(TID) AS v FROM information_schema.PROCESSLIST").first("v"), ",")
	}
	for _, thread := range threads {
		found, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/%s/stat", s.process.PID(), thread))
		files = append(files, found...)
	}
	return files
}

package problem

import (
	"crypto/tls"
	"errors"
	"io"
	"net"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/base/mysqlpacket"
)

// OfLibrary returns the kind of the network, TLS or MySQL error in err, which cannot declare one.
// [Of] uses it if no other error has set Retry.
func OfLibrary(err error) Kind {
	var code uint16
	if e, ok := errors.AsType[*mysql.MyError](err); ok {
		code = e.Code
	}
	switch {
	case hasType[net.Error](err), errors.Is(err, mysql.ErrBadConn), errors.Is(err, io.ErrUnexpectedEOF), mysqlpacket.IsTransient(err):
		return Kind{Retry: Always, Class: Source}
	case mysqlpacket.IsNoSuchTable(err): // DDL is running
		return Kind{Retry: Always, Class: Source}
	case code == mysql.ER_DISK_FULL, code == mysql.ER_OUTOFMEMORY, code == mysql.ER_OUT_OF_RESOURCES:
		return Kind{Retry: WithNewSession, Class: Source}
	case code == mysql.ER_LOCK_WAIT_TIMEOUT:
		return Kind{Code: "source.lock-timeout", Retry: WithNewSession, Class: Source}
	case hasType[*tls.CertificateVerificationError](err), hasType[tls.RecordHeaderError](err): // package source wraps its own
		return Kind{Retry: AfterFirstStart, Class: Sink}
	}
	return Kind{}
}

func hasType[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}

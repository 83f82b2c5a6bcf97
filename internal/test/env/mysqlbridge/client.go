package mysqlbridge

import (
	"context"
	"database/sql"
	"errors"
	"net"
	"slices"

	"github.com/go-mysql-org/go-mysql/client"
	"github.com/go-mysql-org/go-mysql/mysql"
)

// result is a result set in text form.
type result struct {
	columns []string
	rows    [][]sql.NullString
}

// first returns a value of the first row, or "". The arguments are the column's possible names.
func (r result) first(names ...string) string {
	for i, column := range r.columns {
		if len(r.rows) > 0 && slices.Contains(names, column) {
			return r.rows[0][i].String
		}
	}
	return ""
}

func logIn(conn net.Conn) (*client.Conn, error) {
	dial := func(context.Context, string, string) (net.Conn, error) { return conn, nil }
	return client.ConnectWithDialer(context.Background(), "tcp", "", "root", "", "", dial, func(c *client.Conn) error {
		return c.SetCollation("utf8mb4_general_ci") // both flavors have it
	})
}

// execute runs one statement. It returns a server error as an unwrapped *mysql.MyError.
func execute(c *client.Conn, statement string) (r result, _ error) {
	raw, err := c.Execute(statement)
	if serverErr, ok := errors.AsType[*mysql.MyError](err); ok {
		return r, serverErr
	}
	if err != nil || raw.Resultset == nil {
		return r, err
	}
	defer raw.Close()
	for _, field := range raw.Fields {
		r.columns = append(r.columns, string(field.Name))
	}
	for _, data := range raw.RowDatas {
		r.rows = append(r.rows, decodeRow(data))
	}
	return r, nil
}

func hasCode(err error, code uint16) bool {
	serverErr, ok := errors.AsType[*mysql.MyError](err)
	return ok && serverErr.Code == code
}

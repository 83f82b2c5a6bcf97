package source

import (
	"context"
	"errors"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"
)

// On Amazon RDS and Aurora a setting of the service says how long binlog files are kept,
// and no variable shows it.
const (
	showRDS = "mysql.rds_show_configuration"
	hours   = "binlog retention hours"
)

// RDS is what Amazon RDS and Aurora say of themselves.
type RDS struct {
	Is     bool // the server is one of theirs
	Silent bool // the account may not ask how long binlog files are kept
}

// InspectRDS reads how long binlog files are kept on Amazon RDS and Aurora. It recognizes
// them by their procedure, or by the variables that [InspectVariables] has read: an account
// without privileges on the database mysql cannot see the procedure.
func InspectRDS(ctx context.Context, s Querier, i *ServerInfo) error {
	if !i.RDS.Is {
		rows, err := s.Query(ctx, "SELECT 1 FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = 'mysql' AND ROUTINE_NAME = 'rds_show_configuration'")
		if err != nil || len(rows) == 0 {
			return err
		}
	}
	i.RDS.Is, i.Retention = true, 0
	rows, err := s.Query(ctx, "CALL "+showRDS)
	if _, refused := errors.AsType[*mysql.MyError](err); refused { // SELECT is granted more often than EXECUTE
		rows, err = s.Query(ctx, "SELECT name, value FROM mysql.rds_configuration")
	}
	if _, refused := errors.AsType[*mysql.MyError](err); refused {
		i.RDS.Silent = true
		return nil
	}
	for _, row := range rows {
		if len(row) > 1 && row[0].String == hours {
			i.Retention = time.Duration(number(row[1].String) * float64(time.Hour))
		}
	}
	return err
}

// retention warns where an outage may outlast the binlog.
func (c *checker) retention() {
	i := c.info
	fix := c.set("binlog_expire_logs_seconds", "259200")
	if i.RDS.Is {
		fix = "CALL mysql.rds_set_configuration('" + hours + "', 72);"
	}
	switch {
	case i.RDS.Silent:
		c.warn("GRANT EXECUTE ON PROCEDURE "+showRDS+" TO "+i.Account+";", "%s may not ask how long binlog files are kept", i.Account)
	case i.RDS.Is && i.Retention == 0:
		c.warn(fix, "'%s' is not set: binlog files are deleted as soon as the server does not need them itself", hours)
	case i.Retention > 0 && i.Retention < shortRetention:
		c.warn(fix, "binlog files are kept for %v only", i.Retention)
	}
}

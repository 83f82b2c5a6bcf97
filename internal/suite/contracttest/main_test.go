package contracttest_test

import (
	"testing"

	"go.uber.org/goleak"

	"cdcd/internal/testenv/mysqltest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(mysqltest.Wrap(m)) }

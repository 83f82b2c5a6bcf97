package snapshot

import (
	"testing"

	"go.uber.org/goleak"

	"cdcd/internal/test/env/mysqltest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(mysqltest.Wrap(m)) }

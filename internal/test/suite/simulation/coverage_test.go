package simulation

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"cdcd/internal/test/env/daemontest"
)

// TestCoverage requires that random runs reach most statements between a stored state and the first streamed row.
func TestCoverage(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	const minPercent = 85
	profile := filepath.Join(t.TempDir(), "profile")
	if out, err := simulateInBuild(t, "5m", "-coverpkg=cdcd/connector/...,cdcd/internal/reset", "-coverprofile="+profile); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	blocks := string(must(os.ReadFile(profile)))
	for area, files := range map[string]string{
		"start and takeover": "connector/{connector,run,session,start,connect,output,takeover,load,stream,server_list,failover,internal/plan/plan}",
		"snapshot scheduling": "connector/{snapshot,snapshot_resume,view,view_watch,handover,blocking,blocking_source,reconfigure,added_tables,moved_topics,load_added," +
			"incremental/chunk,incremental/backfill,incremental/renames,internal/jobs/queue,internal/jobs/missing_tables,internal/jobs/view_changes}",
		"resets": "{connector/offsets,connector/rewind,connector/set_position,internal/reset/reset}",
	} {
		pattern := strings.NewReplacer("{", "(?:", ",", "|", "}", ")").Replace(files)
		var covered, total int
		for _, block := range regexp.MustCompile(`(?m)^cdcd/`+pattern+`\.go:\S+ (\d+) (\d+)$`).FindAllStringSubmatch(blocks, -1) {
			statements := must(strconv.Atoi(block[1]))
			total += statements
			if block[2] != "0" {
				covered += statements
			}
		}
		t.Logf("%s: %d of %d statements", area, covered, total)
		if total == 0 || 100*covered < minPercent*total {
			t.Errorf("%s: the coverage is below %d %%", area, minPercent)
		}
	}
}

package combination

import (
	"regexp"
	"strings"

	"cdcd/sink/format"
)

const testEpoch = "1-test"

// checkMessageIDs runs the configuration as for a sink that deduplicates. The ids must be unique,
// equal after a restart, and the only change to the records.
func (c *checker) checkMessageIDs(base result) *violation {
	if !c.addIDs {
		return nil
	}
	cfg := c.configuration
	c.epoch = testEpoch
	defer func() { c.epoch = "" }()
	res := c.start(c.workload, cfg.properties())
	cmp := comparison{headers: regexp.MustCompile(`cdcd\.(message\.id|split)`)}
	if diff := cmp.diff(base, res); diff != "" {
		return newViolation(messageIDs, cfg, "%s", diff)
	}
	seen := map[string]*record{}
	for i := range res.records {
		r := &res.records[i]
		id, txn := string(r.headerValue(format.MessageIDHeader)), r.headerValue("cdcd.gtid")
		if res.config.EventIDs && strings.HasPrefix(id, c.epoch) != (txn != nil) {
			return newViolation(messageIDs, cfg, "only the records of transactions must have an id\n%s", r)
		}
		if seen[id] != nil {
			return newViolation(messageIDs, cfg, "two records share an id\n%s\n%s", seen[id], r)
		}
		if id != "" {
			seen[id] = r
		}
	}
	c.identified += len(seen)
	return c.checkRestart(res)
}

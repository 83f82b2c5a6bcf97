package combination

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	kafkago "github.com/segmentio/kafka-go"
)

// The invariants that must hold for every connector configuration.
const (
	noPanic      = "no panic"
	decodable    = "records decode"
	independence = "independent option"
	restartable  = "restart"
	contracts    = "contracts"
	messageIDs   = "message ids"
	archived     = "same records from the archive"
)

// violation describes an invariant that a test case broke.
type violation struct {
	property      string
	summary       string // first line of the failure message
	detail        string
	configuration configuration
}

func newViolation(property string, c configuration, format string, args ...any) *violation {
	summary, detail, _ := strings.Cut(fmt.Sprintf(format, args...), "\n")
	return &violation{property: property, summary: summary, detail: detail, configuration: c}
}

// checker checks the invariants of one test case.
type checker struct {
	runner
	testCase

	cache   schemaCache
	decoded map[string]bool // the keys and values that were checked

	toggled, restarted int // records compared by checkIndependence and checkRestart
	published          int // records compared by checkContracts
	identified         int // ids compared by checkMessageIDs

	inSnapshot, inTransaction int // restarts after some rows of a snapshot or a source transaction
}

// check runs the generated configuration. It returns the result and the first broken invariant,
// or nil.
func (c *checker) check() (result, *violation) {
	base, v := c.runChecked(c.configuration)
	if v == nil && !base.refused {
		v = c.checkRestart(base)
	}
	if v == nil && !base.refused {
		v = c.checkIndependence(base)
	}
	if v == nil && base.err == nil {
		v = c.checkMessageIDs(base)
	}
	if v == nil && base.err == nil && c.addContracts {
		v = c.checkContracts(base)
	}
	return base, v
}

// runChecked runs a configuration, and checks its error and its records.
func (c *checker) runChecked(cfg configuration) (result, *violation) {
	res := c.start(c.workload, cfg.properties())
	return res, c.checkResult(cfg, res)
}

func (c *checker) checkResult(cfg configuration, res result) *violation {
	d := c.newDecoder(cfg)
	for i := range res.records {
		r := &res.records[i]
		if err := c.checkRecord(d, r); err != nil {
			return newViolation(decodable, cfg, "%v\nrecord %d: %s", err, i, r)
		}
	}
	return checkError(cfg, res.err)
}

func (c *checker) newDecoder(cfg configuration) *decoder {
	return &decoder{properties: cfg.properties(), registry: c.registry, cache: c.cache}
}

// checkError returns a violation if err reports a panic or a retry, has an empty message, or contains a
// fmt error such as "%!d".
func checkError(cfg configuration, err error) *violation {
	if err == nil {
		return nil
	}
	if text := err.Error(); text == "" || errors.Is(err, errRetried) || strings.Contains(text, panicPrefix) || strings.Contains(text, "%!") {
		return newViolation(noPanic, cfg, "error: %s", text)
	}
	return nil
}

func (c *checker) checkRecord(d *decoder, r *record) error {
	if r.keyed && r.partition != javaPartition(r.key) {
		return errors.New("the key does not select the record's partition")
	}
	decode := func(side string, data []byte) error {
		id := side + string(r.headerValue("apicurio."+side+".globalId")) + string(r.headerValue("apicurio."+side+".contentId")) + string(data)
		if c.decoded[id] {
			return nil
		}
		c.decoded[id] = true
		if _, err := d.decode(r, side, data); err != nil {
			return fmt.Errorf("%s: %w", side, err)
		}
		return nil
	}
	for _, h := range r.headers {
		// Skip the cdcd.* and apicurio.* headers, because header.converter does not encode
		// them.
		if d.properties["header.converter"] != "" && !strings.HasPrefix(h.name, "cdcd.") && !strings.HasPrefix(h.name, "apicurio.") {
			if err := decode("header", h.value); err != nil {
				return err
			}
		}
	}
	if err := decode("key", r.key); err != nil {
		return err
	}
	return decode("value", r.value)
}

// javaPartition returns the partition that the Java client selects for a key.
func javaPartition(key []byte) int {
	var all [partitions]int
	for i := range all {
		all[i] = i
	}
	return kafkago.Murmur2Balancer{Consistent: true}.Balance(kafkago.Message{Key: key}, all[:]...)
}

// checkIndependence compares a run with c.option on and a run with it off. The records may
// differ only in the headers, fields and topics that the option is meant to change.
func (c *checker) checkIndependence(base result) *violation {
	offConfig := c.configuration.withoutTemplate(c.option.template)
	onConfig, off, on := c.configuration, base, base
	var v *violation
	if len(offConfig) == len(onConfig) {
		onConfig = append(slices.Clone(offConfig), c.optionOn)
		on, v = c.runChecked(onConfig)
	} else {
		off, v = c.runChecked(offConfig)
	}
	props := onConfig.properties()
	conflict := (props["cdcd.large.values"] == "chunk" && props["exactly.once.support"] == "disabled") ||
		(props["snapshot.mode"] == "initial_only" && (props["cdcd.repair.mode"] != "" || props["cdcd.verify.interval.ms"] != ""))
	if v != nil || (conflict && on.refused) || offConfig.chainMatches(c.option.unless) {
		return v
	}
	cmp := comparison{headers: compileOptional(c.option.headers), fields: compileOptional(c.option.fields), topics: compileOptional(c.option.topics), decoder: c.newDecoder(onConfig)}
	if cmp.topics != nil && offConfig.chainMatches("(?i)route") {
		cmp.topics = regexp.MustCompile("") // a router may send the extra records to any topic
	}
	cmp.skipValues = offConfig.chainMatches(c.option.fields)
	c.toggled = min(len(off.records), len(on.records))
	if diff := cmp.diff(off, on); diff != "" {
		return newViolation(independence, onConfig, "%s: %s", c.option.template, diff)
	}
	return nil
}

func compileOptional(expression string) *regexp.Regexp {
	if expression == "" {
		return nil
	}
	return regexp.MustCompile(expression)
}

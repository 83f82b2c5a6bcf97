package format

import (
	"errors"
	"fmt"
	"slices"

	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/schema"
	"cdcd/sink/contract"
	"cdcd/sink/printer/json"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// contractsPlan writes the records of a table that has contracts, or no change topic.
type contractsPlan struct {
	*plan // has forms only if hasChangeTopic is true

	hasChangeTopic bool
	contracts      []*contractPlan
	escapeJSON     bool // like plan.preEscapeJSON, for the contracts
}

// contractPlan writes one source of a contract from one table version. It is immutable.
type contractPlan struct {
	*contract.Contract

	source *contract.Source
	// columns has an entry for each field of the source, which is nil if the column is absent.
	columns []*shape.Column
	// These are the columns of the key, of the data, and of the data and the conditions.
	key, published, reads []*shape.Column
	// inspectsJSON is true if a key, a condition or a mapper reads a JSON column.
	inspectsJSON bool
	checks       []valueCheck // empty if the contract fits the table

	whereBefore, whereAfter condition // nil if the source has no where
	// events lists the candidates for each kind of record. The last one has no condition.
	events    [readRecord + 1][]contractEvent
	tombstone formSet
}

type condition = func(*shape.Row) (bool, error)

type contractEvent struct {
	name  string
	when  condition
	forms formSet
}

func (enc *Encoder) hasChangeTopic(id schema.ID) bool {
	return enc.cfg.HasChangeTopic == nil || enc.cfg.HasChangeTopic(id)
}

func (enc *Encoder) isContractTopic(topic string) bool {
	return slices.ContainsFunc(enc.cfg.Contracts, func(c *contract.Contract) bool { return c.Topic == topic })
}

// planContracts compiles the contracts of t, and its change topic if it has one.
func (enc *Encoder) planContracts(t *schema.Table, contracts []*contractPlan) (_ Plan, err error) {
	p := &contractsPlan{plan: &plan{encoder: enc, table: t}, hasChangeTopic: enc.hasChangeTopic(t.ID), contracts: contracts}
	if !p.hasChangeTopic {
		for _, i := range enc.keyColumns(t) { // for dead letters
			p.keyColumns = append(p.keyColumns, &shape.Column{Index: i})
		}
	} else if p.plan, err = enc.planChangeTopic(t, 0); err != nil {
		return nil, err
	}
	_, isJSON := enc.value.(json.Converter)
	p.escapeJSON = isJSON && !slices.ContainsFunc(p.keyColumns, p.isDocument)
	for _, c := range contracts {
		if err := c.compile(enc); err != nil {
			return nil, contractError(c.Topic, err)
		}
		p.escapeJSON = p.escapeJSON && !c.inspectsJSON
	}
	return p, nil
}

// bindContracts returns a plan without forms for each source that names t.
func (enc *Encoder) bindContracts(t *schema.Table) (plans []*contractPlan, err error) {
	for _, c := range enc.cfg.Contracts {
		for _, s := range c.Sources {
			if !s.Matches(t.ID) {
				continue
			}
			var columns []*shape.Column
			indexes, violations := enc.bindIndexes(c, s, t)
			checks, violations := planValueChecks(c, s, t, indexes, violations)
			if violations == nil {
				columns, violations = enc.bindSource(c, s, t, indexes)
			}
			if violations != nil {
				err = errors.Join(err, errors.Join(violations...))
			} else {
				plans = append(plans, newContractPlan(c, s, columns, checks))
			}
		}
	}
	return plans, err
}

func newContractPlan(c *contract.Contract, s *contract.Source, columns []*shape.Column, checks []valueCheck) *contractPlan {
	p := &contractPlan{Contract: c, source: s, columns: columns, checks: checks}
	for i, column := range columns {
		f := &s.Fields[i]
		inKey, inCondition := slices.Contains(c.Key, f.Name), s.Reads(f.Name)
		if column == nil || (f.Hidden && !inCondition) {
			continue
		}
		p.reads = append(p.reads, column)
		if !f.Hidden {
			p.published = append(p.published, column)
		}
		if inKey {
			p.key = append(p.key, column)
		}
		if _, copied := column.Reading.(shape.StoredReading); column.Accepts.Has(event.JSON) && (inKey || inCondition || !copied) {
			p.inspectsJSON = true
		}
	}
	if s.Where != nil {
		p.whereBefore, p.whereAfter = s.Where.Plan(nil, p.rowNode(shape.Before)), s.Where.Plan(nil, p.rowNode(shape.After))
	}
	return p
}

// rowNode returns a struct of all fields, including hidden ones, from one row image.
func (c *contractPlan) rowNode(image shape.Image) *shape.Node {
	row := &shape.Node{Schema: &shape.Schema{Kind: shape.Struct, Optional: true}}
	for i, column := range c.columns {
		f := &c.source.Fields[i]
		part := nullNode(f.Schema())
		if column != nil {
			from := *column
			from.Image, part.Source = image, &from
		}
		row.Schema.Fields = append(row.Schema.Fields, shape.Field{Name: f.Name, Schema: part.Schema})
		row.Parts = append(row.Parts, part)
	}
	return row
}

// selectFields returns a struct of schema s with the fields of row that s names.
func selectFields(s *shape.Schema, row *shape.Node) *shape.Node {
	n := &shape.Node{Schema: s}
	for _, f := range s.Fields {
		part := row.Field(f.Name)
		if f.Schema.Name == contract.DecimalStringName {
			part = decimalStringNode(f.Schema, part)
		}
		n.Parts = append(n.Parts, part)
	}
	return n
}

// dataNode returns the data or previous field of a record, whose schema is s.
func (c *contractPlan) dataNode(s *shape.Schema, row *shape.Node) *shape.Node {
	switch {
	case row.IsNull():
		return nullNode(s)
	case c.source.Name == "":
		return selectFields(s, row)
	}
	n := &shape.Node{Schema: s}
	for _, f := range s.Fields {
		part := nullNode(f.Schema)
		if f.Name == c.source.Name {
			part = selectFields(f.Schema, row)
		}
		n.Parts = append(n.Parts, part)
	}
	return n
}

// ContractTemplate returns the record that contract c publishes for a snapshot row of t, without
// headers or an event type. It does not call the converters.
func (enc *Encoder) ContractTemplate(c *contract.Contract, t *schema.Table) (transform.Record, error) {
	p, err := enc.bindContract(t, c.Topic)
	if err != nil {
		return transform.Record{}, err
	}
	key, value := enc.ContractSchemas(c)
	data := value.Field("data")
	return transform.Record{
		Topic: c.Topic,
		Key:   selectFields(key, p.rowNode(shape.Key)),
		Value: eventNode(value, "", p.dataNode(data, p.rowNode(shape.After)), nullNode(data)),
	}, nil
}

// bindContract is like bindContracts, for the contract with the given topic.
func (enc *Encoder) bindContract(t *schema.Table, topic string) (*contractPlan, error) {
	contracts, err := enc.bindContracts(t)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(contracts, func(c *contractPlan) bool { return c.Topic == topic })
	if i < 0 {
		return nil, fmt.Errorf("contract %s does not publish table %s", topic, t.ID)
	}
	return contracts[i], nil
}

// compile builds a form for each event type and for the tombstone.
func (c *contractPlan) compile(enc *Encoder) (err error) {
	comp, headers := enc.newContractCompiler(c.Contract), slices.Concat(enc.context, enc.tags)
	keySchema, valueSchema := enc.ContractSchemas(c.Contract)
	key, before, after := selectFields(keySchema, c.rowNode(shape.Key)), c.rowNode(shape.Before), c.rowNode(shape.After)
	none, dataSchema := nullNode(after.Schema), valueSchema.Field("data")
	for kind, k := range []struct {
		fallback      contract.Event
		before, after *shape.Node
	}{
		createRecord: {contract.Event{On: event.Create, Type: "Created"}, none, after},
		updateRecord: {contract.Event{On: event.Update, Type: "Updated"}, before, after},
		deleteRecord: {contract.Event{On: event.Delete, Type: "Deleted"}, before, none},
		readRecord:   {contract.Event{On: event.Read, Type: "Snapshot"}, none, after},
	} {
		data, previous := c.dataNode(dataSchema, k.after), c.dataNode(dataSchema, k.before)
		for _, e := range append(slices.Clip(c.source.Events), k.fallback) {
			if e.On != k.fallback.On {
				continue
			}
			value := eventNode(valueSchema, e.Type, data, previous)
			r := transform.Record{Topic: c.Topic, Key: key, Value: value, Headers: []transform.Header{{Name: "cdcd.event.type", Value: value.Field("type")}}}
			r.Headers = append(r.Headers, headers...)
			compiled := contractEvent{name: e.Type}
			if compiled.forms.only, err = comp.compileForm(&r, []*shape.Node{previous, data}); err != nil {
				return err
			}
			if e.When != nil {
				compiled.when = e.When.Plan(k.before, k.after)
			}
			c.events[kind] = append(c.events[kind], compiled)
		}
	}
	c.tombstone.only, err = comp.compileForm(&transform.Record{Topic: c.Topic, Key: key, Headers: headers}, nil)
	return err
}

// contractError attributes err to the contract of a topic.
func contractError(topic string, err error) error {
	return problem.Kind{Subject: topic, Detail: err.Error()}.Errorf("contract %s: %w", topic, err)
}

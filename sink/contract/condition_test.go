package contract

import (
	"strconv"
	"testing"

	"cdcd/sink/shape"
)

const everyType = `topic: t
table: a.b
key: id
fields:
  - {name: id, type: int64}
  - {name: total, type: "decimal(12,2)"}
  - {name: class, type: string}
  - {name: note, type: string, optional: true}
  - {name: flag, type: boolean, optional: true}
  - {name: ratio, type: float32}
  - {name: day, type: date}
  - {name: clock, type: time}
  - {name: at, type: timestamp}
  - {name: blob, type: bytes}
where: `

// planWhere compiles the condition of everyType for a fixed row.
func planWhere(s *Source) func() (bool, error) {
	n, row := &shape.Node{Schema: s.rowSchema()}, &shape.Row{Room: &shape.Arena{}}
	for i, v := range []shape.Value{
		shape.Integer(shape.Int64, 2), shape.Raw([]byte{120}), shape.Text("paid"),
		{},
		{},
		shape.Real(shape.Float32, float64(float32(0.1))),
		shape.Integer(shape.Int32, 1), shape.Integer(shape.Int64, 60e6), shape.Integer(shape.Int64, 3600e6+1), shape.Raw([]byte{1}),
	} {
		n.Parts = append(n.Parts, &shape.Node{Schema: n.Schema.Fields[i].Schema, Source: shape.Computed(func(*shape.Row) (shape.Value, error) { return v, nil })})
	}
	evaluate := s.Where.Plan(nil, n)
	return func() (bool, error) { return evaluate(row) }
}

var conditionResults = map[string]bool{
	"id in [1, 2]": true, "id !in [1, 2]": false, "id in 1..2": true, "id in 1..<2": false, "id % 2 == 0": true,
	"total == 1.2": true, "total in [1.2]": true, "total > 2": false, "ratio == 0.1": true,
	"class == 'paid'": true, "class == 'PAID'": false, "class.startsWith('p')\n&& id > 1": true,
	"flag": false, "!flag": true, "note != 'a'": true, "note?.startsWith('a')": false, "note != null && note.size() > 1": false,
	"(note ?: 'a') == 'a'": true, "day == '1970-01-02'": true, "'1970-01-03' < day": false, "clock == '00:01:00'": true,
	"at > '1970-01-01 01:00:00'": true, "at == '1970-01-01T02:00:00.000001+01:00'": true, "at - at < 1": true, "at + 1 > at": true,
	"blob == blob": true, "note > 'a'": false, "note != null && note < 'a'": false,
	"note == null || note < 'a'": true, "note > 'a' && id > 0 && note < 'c'": false, "!note || note.size() > 1": true,
	"note?.size() > 1 && note.endsWith('a')": false, "null != note ? note.size() > 1 : true": true, "note != 'a' ? true : note.size() > 1": true,
}

func TestCondition_EvaluatesWithoutAllocating(t *testing.T) {
	for source, want := range conditionResults {
		evaluate := planWhere(mustParse(t, everyType+strconv.Quote(source))[0].Sources[0])
		if got, err := evaluate(); got != want || err != nil {
			t.Errorf("%s: got %v, %v", source, got, err)
		}
		if n := testing.AllocsPerRun(1000, func() { _, _ = evaluate() }); n > 0 {
			t.Errorf("%s: %v allocations", source, n)
		}
	}
}

func TestCondition_RejectsMistakes(t *testing.T) {
	for source, want := range map[string]string{
		"id ‸= 1": "==", "id <‸> 1": "!=", "flag ‸AND flag": "&&", "(flag ‸or flag)": "||", "‸NOT flag": "!", "note ‸IS NULL": "== null",
		"note == ‸NULL": "write null", "id in (1‸, 2)": "list", "‸id in (1)": "list", "class ‸LIKE 'a%'": "startsWith",
		"class == ‸paid": "quote a string", "‸ID > 1": "did you mean id", "‸after.id > 1": "remove", "‸id": "not boolean",
		"flag || ‸id == '1'": "cannot compare", "‸flag == 1": "true", "‸at > 5": "2024", "‸at > 'today'": "2024", "‸day == '2024-02-30'": "2024",
		"‸day < at": "do not match", "‸class in ['a', 1]": "cannot compare", "‸class.size() == 'a'": "cannot compare",
		"‸id.startsWith('1')": "not defined", "‸note.startsWith('a')": "is null", "class == 'a' || 'b'": "repeat the comparison",
		"‸note < 'a'": "is null", "‸'a' >= note": "is null", "‸total in 1..2": "only integers", "‸(class =~ /a/) == true": "directly",
		"‸id.equals(1)": "==", "‸[1].contains(id)": " in ", "‸blob < blob": "no order", "‸1 < id < 3": "cannot compare", "flag‸; flag": "one expression",
		"note == 'a' || ‸note.startsWith('b')": "is null", "note != 'a' && ‸note < 'b'": "is null", "note != null || ‸note.size() > 1": "is null",
		"(note != null || flag) && ‸note < 'a'": "is null", "note != null && flag || ‸note < 'a'": "is null", "note ? true : ‸note < 'a'": "is null",
		"‸note?.trim().isEmpty()": "is null", "‸note?.size() < 3": "is null",
	} {
		expectError(t, everyType+`"`+source+`"`, want)
	}
}

func TestCondition_ExplainsYAML(t *testing.T) {
	expectError(t, everyType+"class == 'a #b'", "comment")
	expectError(t, everyType, "the condition is missing")
}

func FuzzCondition(f *testing.F) {
	for source := range conditionResults {
		f.Add(source)
	}
	f.Add(`class =~ /a/ ? "${id as int}"[0] == '1' : -ratio < 1`)
	f.Fuzz(func(_ *testing.T, source string) {
		if contracts, err := Parse("c.yaml", []byte(everyType+strconv.Quote(source))); err == nil {
			_, _ = planWhere(contracts[0].Sources[0])() // must not panic
		}
	})
}

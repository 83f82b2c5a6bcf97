package layout

import (
	"testing"

	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/printer/json"
)

func TestSample_WidenedExactKey(t *testing.T) {
	converter := json.Converter{DecimalNumeric: true}
	d, err := New(t.Context(), format.Config{TopicPrefix: "p", Connector: "mysql", ExactValues: true, KeyPrinter: converter, ValuePrinter: converter})
	if err != nil {
		t.Fatal(err)
	}
	for _, integer := range []schema.Type{schema.TypeInt, schema.TypeBigInt} {
		r, err := d.Describe(&schema.Table{ID: schema.ID{Database: "d", Name: "t"}, Columns: []schema.Column{{Name: "id", Type: integer, Unsigned: true}}, Key: []int{0}})
		if err != nil {
			t.Fatal(err)
		}
		if got, _, err := d.Key.Sample("topic", r.Insert.Key.Schema); string(got) != `{"id":1}` {
			t.Errorf("%v: got %s, %v", integer, got, err)
		}
	}
}

package decode

import (
	"context"
	"slices"

	"cdcd/sink/printer/cloudevents"
	"cdcd/sink/printer/json"
)

// selectAttributes selects the data of a CloudEvent, and the extension attributes for those paths that
// the data lacks.
func selectAttributes(p cloudevents.Converter, paths [][]string) *selection {
	sel := newSelection()
	sel.add("data").path = dataPath
	if p.Connector != "mysql" || p.Headers.Change { // the data is the whole value
		return sel
	}
	for i, path := range slices.Backward(paths) {
		if (len(path) == 1 && path[0] == "op") || (len(path) == 2 && path[0] == "source") {
			sel.add(cloudevents.ExtensionName(path[len(path)-1])).path = i
		}
	}
	return sel
}

func (d *Decoder) readCloudEvent(ctx context.Context, p cloudevents.Converter) {
	d.read(ctx, p.Events, d.data, d.event)
	if d.done() {
		return
	}
	i := slices.IndexFunc(d.fields, isEventData)
	if i < 0 {
		d.fail("it is not a CloudEvent with data")
		return
	}
	d.data = d.fields[i].Value.Bytes
	d.fields = slices.DeleteFunc(d.fields, isEventData)
	switch events, inJSON := p.Events.(json.Converter); {
	case !inJSON:
		d.read(ctx, p.Data, d.data, d.root)
	case p.Data == nil:
		t, v := d.readJSONRecord(ctx, json.Converter{Schemas: events.Framed != ""}, d.root)
		d.finishPath(d.root, t, v)
	default:
		data, ok := d.decodeBase64(d.readString())
		if !ok {
			d.fail("the data of the CloudEvent is not base64")
		}
		d.read(ctx, p.Data, data, d.root)
	}
}

func isEventData(f Field) bool { return f.Path == dataPath }

package transform

import (
	"errors"
	"fmt"
	"slices"

	"cdcd/sink/shape"
)

// rowErrors wraps the computed fields of a record template, so that an error on a row names the
// transform and the field that caused it.
type rowErrors struct {
	step string
	// annotated maps each visited node to its error-wrapping replacement. A replacement maps to
	// itself, so it is not wrapped again after later transforms.
	annotated map[*shape.Node]*shape.Node
}

// beginStep records the name of the transform that is about to run. Errors in the fields that
// this transform computes will include the name. Errors in the record's original fields name no
// transform.
func (e *rowErrors) beginStep(step string, r *Record) {
	if e.annotated == nil {
		e.annotated = map[*shape.Node]*shape.Node{}
		e.annotateRecord(r)
	}
	e.step = step
}

func (e *rowErrors) annotateRecord(r *Record) {
	r.Key, r.Value = e.annotateNode(r.Key, "key", ""), e.annotateNode(r.Value, "value", "")
	r.Partition, r.Timestamp = e.annotateNode(r.Partition, "partition", ""), e.annotateNode(r.Timestamp, "timestamp", "")
	for i, h := range r.Headers {
		if n := e.annotateNode(h.Value, "header "+h.Name, ""); n != h.Value {
			r.Headers[i].Value = n
		}
	}
}

// annotateNode wraps the fields that the current transform computes, so that their errors name
// the transform and the field. It returns a copy of n, or n itself if there is nothing to wrap.
//
// "whole" names the key, value or header that contains n. "path" is n's field path, and is
// empty at the top level.
func (e *rowErrors) annotateNode(n *shape.Node, whole, path string) *shape.Node {
	if n == nil {
		return nil
	}
	compute, isComputed := n.Source.(shape.Computed)
	if n.Source != nil && !isComputed {
		return n
	}
	if done := e.annotated[n]; done != nil {
		return done
	}
	result := n
	if isComputed && e.step != "" {
		result = &shape.Node{Schema: n.Schema, Source: annotateErrors(compute, e.step, describePath(whole, path))}
	}
	for i, part := range n.Parts {
		if part = e.annotateNode(part, whole, path+"."+n.Schema.Fields[i].Name); part == n.Parts[i] {
			continue
		}
		if result == n {
			result = &shape.Node{Schema: n.Schema, Parts: slices.Clone(n.Parts)}
		}
		result.Parts[i] = part
	}
	e.annotated[n], e.annotated[result] = result, result
	return result
}

func describePath(whole, path string) string {
	switch {
	case path == "":
		return whole
	case whole == "value":
		return "field " + path[1:]
	}
	return whole + " field " + path[1:]
}

// annotateErrors wraps the errors of compute in a [StepError], unless an earlier step caused them.
func annotateErrors(compute shape.Computed, step, field string) shape.Computed {
	return func(r *shape.Row) (shape.Value, error) {
		v, err := compute(r)
		if err == nil {
			return v, nil
		}
		if _, ok := errors.AsType[*StepError](err); ok {
			return v, err
		}
		if field != "" {
			err = fmt.Errorf("%s: %w", field, err)
		}
		return v, &StepError{Name: step, Err: err}
	}
}

package problem

import (
	"cmp"
	"iter"
)

// Of returns the kind of err. For each field, it uses the outermost error that declares it, with these
// exceptions:
//
//   - A cause's code replaces a generic one.
//   - Retry and Class come from the same error.
//   - A cause in the cluster determines the class of a retried error, because the other systems then
//     merely cannot act for this node.
//   - Loss is the greatest one, and a flag is set if any error sets it.
//
// Advice and Detail are not set; see [Explain] and [Details].
func Of(err error) (k Kind) {
	var named Link // the outermost link, if the class has none
	for _, next := range kindsOf(err) {
		if next.Code != "" && (k.Code == "" || k.Generic) {
			k.Code, k.Generic = next.Code, next.Generic
		}
		if next.Retry != 0 && (k.Retry == 0 || explainsRetry(next, k)) {
			k.Retry, k.Class, k.Link = next.Retry, next.Class, cmp.Or(next.Link, next.Class.link())
		}
		named, k.Subject, k.Loss = cmp.Or(named, next.Link), cmp.Or(k.Subject, next.Subject), max(k.Loss, next.Loss)
		k.OtherServer, k.Procedure, k.Naming = k.OtherServer || next.OtherServer, k.Procedure || next.Procedure, k.Naming || next.Naming
	}
	if k.Retry == 0 && err != nil {
		library := OfLibrary(err)
		k.Retry, k.Class, k.Link = cmp.Or(library.Retry, Never), library.Class, library.Class.link()
		k.Code = cmp.Or(library.Code, k.Code)
	}
	k.Link = cmp.Or(k.Link, named)
	if k.Link == NoLink {
		k.Link = ""
	}
	return k
}

func explainsRetry(cause, outer Kind) bool {
	return outer.Retry == Always && (cause.Class == Cluster || (cause.Class == Owner && outer.Class.IsDelivery()))
}

// Among returns err, which combines the errors of alternatives such as the servers of a list. It is retried
// if any of them is, whatever their order.
func Among(err error, alternatives []error) error {
	var best Kind
	for _, alternative := range alternatives {
		if k := Of(alternative); k.Retry > best.Retry {
			best = Kind{Retry: k.Retry, Class: k.Class}
		}
	}
	return best.Wrap(err)
}

// IsRetryable reports whether the operation that has returned err can be repeated.
func IsRetryable(err error) bool { return Of(err).Retry == Always }

// ClassOf returns the label for an error that ends a session. An unmet condition of its Retry makes it Fatal.
func ClassOf(err error) Class {
	if k := Of(err); k.Retry == Always || k.Retry == Never {
		return cmp.Or(k.Class, Fatal)
	}
	return Fatal
}

// Has reports whether err or any of its causes has the code. Unlike errors.Is, it also works for an
// error from another process.
func Has(err error, code Code) bool {
	for _, k := range kindsOf(err) {
		if k.Code == code {
			return true
		}
	}
	return false
}

// CodeAmong returns the code of the first error among the arguments of a format, or "".
func CodeAmong(args []any) Code {
	for _, arg := range args {
		if err, ok := arg.(error); ok {
			return Of(err).Code
		}
	}
	return ""
}

// sinkError is target.Error, with which the sinks have declared their errors since the first release.
type sinkError interface {
	Retry() (class string, ok bool)
}

// kindsOf yields the errors in a tree that declare a kind, in the order of errors.Is.
func kindsOf(err error) iter.Seq2[error, Kind] {
	return func(yield func(error, Kind) bool) { walk(err, yield) }
}

func walk(err error, yield func(error, Kind) bool) bool {
	if k, ok := declaredBy(err); ok && !yield(err, k) {
		return false
	}
	for _, cause := range causesOf(err) {
		if !walk(cause, yield) {
			return false
		}
	}
	return true
}

func declaredBy(err error) (Kind, bool) {
	switch e := err.(type) { //nolint:errorlint // only this error, not its causes
	case Typed:
		return e.Problem(), true
	case sinkError:
		return OfSink(e.Retry()), true
	}
	return Kind{}, false
}

// OfSink converts the result of a target.Error's Retry method.
func OfSink(class string, retryable bool) Kind {
	k := Kind{Retry: Never, Class: Class(class), Link: cmp.Or(Class(class).link(), TargetLink)}
	if retryable {
		k.Retry = Always
	}
	return k
}

func causesOf(err error) []error {
	switch e := err.(type) { //nolint:errorlint // only this error, not its causes
	case interface{ Unwrap() error }:
		return []error{e.Unwrap()}
	case interface{ Unwrap() []error }:
		return e.Unwrap()
	}
	return nil
}

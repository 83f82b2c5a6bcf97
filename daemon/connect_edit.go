package daemon

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"cdcd/api/connect"
	"cdcd/binlog"
	"cdcd/connector"
	"cdcd/internal/problem"
	"cdcd/internal/reset/edit"
	"cdcd/offsets"
	"cdcd/schema"
	"cdcd/source"
)

// ListPositions returns the output of cdcd offsets show.
func (c connectWorker) ListPositions(ctx context.Context, name string) (edit.Positions, error) {
	sc, err := c.newStored(ctx, name)
	if err == nil {
		err = wrapUnavailable(sc.loadOffsets(ctx))
	}
	if err != nil {
		return edit.Positions{}, err
	}
	return edit.ListPositions(sc.offsets), nil
}

// ListTableVersions returns the output of cdcd schema show.
func (c connectWorker) ListTableVersions(ctx context.Context, name, table string) ([]edit.Table, error) {
	if err := c.node.Sync(ctx); err != nil {
		return nil, wrapUnavailable(err)
	}
	if storedConfig(c.node, name) == nil {
		return nil, offsets.ErrUnknownConnector
	}
	history, err := readHistory(ctx, c.offsetStore(name))
	return edit.ListTables(history, table), wrapUnavailable(err)
}

// EditState plans a change of a stopped connector. It applies the change if confirm is its digest
// or [edit.Unconditional].
func (c connectWorker) EditState(ctx context.Context, name string, r edit.Request, confirm string) (*edit.Change, error) {
	sc, err := c.openStopped(ctx, name)
	if err != nil {
		return nil, asProblem(err, http.StatusConflict, errStopFirst, connector.ErrNoReset)
	}
	change, err := r.Plan(ctx, sc)
	if err != nil {
		return nil, asProblem(problem.Explain(wrapUnavailable(err), name), http.StatusBadRequest, source.ErrNoPlace, binlog.ErrBadGTID, connector.ErrNoReset, schema.ErrDefinition)
	}
	change.SetDigest(sc.offsets.Raft.Session, sc.sealed)
	switch confirm {
	case "":
	case change.Digest, edit.Unconditional:
		ctx, cancel := context.WithTimeout(ctx, editTimeout)
		defer cancel()
		err = wrapUnavailable(change.Apply(ctx))
	default:
		err = fmt.Errorf("%w: connector %s or the planned change differs from the confirmed one; repeat the command", connector.ErrNoReset, name)
	}
	return change, asProblem(err, http.StatusConflict, connector.ErrNoReset, offsets.ErrStaleGeneration, offsets.ErrStaleSession)
}

// asProblem sets the HTTP status of an error that matches one of the causes.
func asProblem(err error, code int, causes ...error) error {
	if slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) }) {
		return connect.ProblemOf(code, err)
	}
	return err
}

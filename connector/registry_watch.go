package connector

import (
	"context"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/internal/base/panics"
	"cdcd/internal/problem"
	"cdcd/internal/problem/stall"
	"cdcd/retry"
	"cdcd/sink/format"
	"cdcd/sink/registry"
)

// registryCheckInterval is how often a connector verifies that the schema registry still has
// the schema IDs in use.
const registryCheckInterval = 25 * time.Second

var errRegistrySilent = problem.New("registry.unavailable", "the schema registry has not responded to a request")

// registryWatch warns if a schema registry has lost its schemas. The connector would not notice
// otherwise: it caches schema IDs, and keeps writing records that consumers cannot decode.
//
// The schemas are not registered again, because they would get new IDs. New IDs would move
// record keys to other partitions and prevent a restore of the registry.
type registryWatch struct {
	mu      sync.Mutex
	current []*registry.Client // the latest session's clients; guarded by mu
	earlier []*registry.Client // earlier sessions' clients, kept for one last check; guarded by mu
}

// open connects the key and value converters to their schema registries for a new run of the
// connector. The caller passes the error that ended the previous run.
func (w *registryWatch) open(ctx context.Context, cfg *format.Config, last error) error {
	clients, err := config.OpenRegistryClients(ctx, cfg, last, nil) // addKeepers has added the reload
	if err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.earlier, w.current = append(w.earlier, w.current...), clients
	// Keep the oldest clients, because they have cached the schema IDs from before a registry
	// outage.
	const maxEarlier = 16
	w.earlier = w.earlier[:min(len(w.earlier), maxEarlier)]
	return nil
}

// checkRecovered repeats the request of the previous session if its registry was unavailable.
func (w *registryWatch) checkRecovered(ctx context.Context, cfg format.Config, last error) error {
	if !hasType[*registry.UnavailableError](last) {
		return nil
	}
	return w.open(ctx, &cfg, last)
}

// start checks the registries periodically until the returned function is called.
func (w *registryWatch) start(ctx context.Context, interval time.Duration, log *zap.Logger) (stop func()) {
	return panics.Go(ctx, func(ctx context.Context) {
		task := stall.New(ctx, stall.RegistryCheck, "")
		for delay := interval; retry.Sleep(ctx, delay) == nil; {
			task.Wait(errRegistrySilent)
			err := w.verifySchemas(ctx, log)
			task.Report(err)
			delay = interval
			if err != nil {
				delay = interval / 6
			}
		}
	})
}

// verifySchemas returns an error if a registry is unavailable. The account may lack the permission for this check.
func (w *registryWatch) verifySchemas(ctx context.Context, log *zap.Logger) (unavailable error) {
	w.mu.Lock()
	clients := slices.Concat(w.earlier, w.current)
	w.mu.Unlock()
	for _, client := range clients {
		lost, err := client.Verify(ctx)
		if err == nil {
			warnUnusedAssociations(ctx, client, log)
		}
		client.Close()
		if err != nil {
			log.Debug("cannot verify that the schema registry still has the schema ids in use", zap.Error(err))
			if hasType[*registry.UnavailableError](err) {
				unavailable = err
			}
			continue
		}
		if lost != "" {
			log.Warn("the schema registry has lost a schema that records refer to; consumers cannot decode these records", zap.String("schema", lost),
				zap.String("fix", "restore the registry with its original schema ids; otherwise restart the connector, which registers new ids and may move keys to other partitions"))
		}
		w.mu.Lock()
		w.earlier = slices.DeleteFunc(w.earlier, func(c *registry.Client) bool { return c == client })
		w.mu.Unlock()
	}
	return unavailable
}

func warnUnusedAssociations(ctx context.Context, client *registry.Client, log *zap.Logger) {
	unused, err := client.UnusedAssociations(ctx)
	if err != nil {
		log.Debug("cannot read the schema registry's associations", zap.Error(err))
	}
	for _, text := range unused {
		log.Warn("the schema registry associates a topic with another subject", zap.String("association", text),
			zap.String("fix", "set the subject name strategy to AssociatedNameStrategy to use that subject, or to TopicNameStrategy to keep the current one"))
	}
}

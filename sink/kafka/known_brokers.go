package kafka

import (
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Brokers caches a cluster's discovered broker addresses, because all configured brokers may be
// replaced while the process runs. It also remembers the quotas that connectors have reached.
type Brokers struct {
	addresses atomic.Pointer[[]string]
	quotas    atomic.Pointer[sync.Map]
}

// knownQuotas maps the name of each throttled connector to a knownQuota.
func (b *Brokers) knownQuotas() *sync.Map {
	b.quotas.CompareAndSwap(nil, &sync.Map{})
	return b.quotas.Load()
}

func (b *Brokers) update(resp *kmsg.MetadataResponse) {
	addresses := make([]string, len(resp.Brokers))
	for i := range resp.Brokers {
		addresses[i] = net.JoinHostPort(resp.Brokers[i].Host, strconv.Itoa(int(resp.Brokers[i].Port)))
	}
	b.addresses.Store(&addresses)
}

// mergeWith returns the configured addresses followed by the other discovered ones.
func (b *Brokers) mergeWith(configured []string) []string {
	all := slices.Clone(configured)
	if known := b.addresses.Load(); known != nil {
		for _, address := range *known {
			if !slices.Contains(all, address) {
				all = append(all, address)
			}
		}
	}
	return all
}

// Clusters remembers the [Brokers] of several clusters. The zero value is ready to use.
type Clusters struct{ byBootstrap sync.Map }

func (c *Clusters) brokersFor(bootstrap []string) *Brokers {
	b, _ := c.byBootstrap.LoadOrStore(strings.Join(bootstrap, ","), &Brokers{})
	return b.(*Brokers)
}

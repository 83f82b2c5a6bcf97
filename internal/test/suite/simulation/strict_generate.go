package simulation

import (
	"math/rand/v2"
	"time"
)

// generateStrict draws a scenario of the strict profile.
func generateStrict(r *rand.Rand) scenario {
	return scenario{must(defaultSettings().with("profile=" + strictProfile)), []step{{wait: drawDuration(r, time.Millisecond, time.Second), action: "crash"}}}
}

package config

import (
	"maps"

	"cdcd/connector/property"
	"cdcd/internal/base/throttle"
)

const (
	rowLimitProperty  = "cdcd.snapshot.max.rows.per.second"
	byteLimitProperty = "cdcd.snapshot.max.bytes.per.second"
)

func snapshotLimits(v property.Values) throttle.Limits {
	return throttle.Limits{Rows: v.Int(rowLimitProperty), Bytes: v.Int(byteLimitProperty)}
}

// ChangedLimits returns the new snapshot rate limits if they are the only difference between two
// configurations of a connector. It returns false if a limit is invalid, or if resolving it needs
// a secret store, which may block.
func ChangedLimits(before, after property.Map) (throttle.Limits, bool) {
	limitsBefore, othersBefore := splitLimits(before)
	limits, others := splitLimits(after)
	if maps.Equal(limits, limitsBefore) || !maps.Equal(others, othersBefore) || property.Asks(limits) {
		return throttle.Limits{}, false
	}
	v, _, _ := property.Parse(limits) // always fails, because the required properties are missing
	return snapshotLimits(v), !v.Wrong(rowLimitProperty) && !v.Wrong(byteLimitProperty)
}

func splitLimits(props property.Map) (limits, others property.Map) {
	limits, others = property.Map{}, property.Map{}
	for name, value := range props {
		switch name {
		case rowLimitProperty, byteLimitProperty:
			limits[name] = value
		case "name": // the REST API adds it, and files may omit it
		default:
			others[name] = value
		}
	}
	return limits, others
}

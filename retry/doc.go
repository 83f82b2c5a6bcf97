// Package retry provides cancelable sleeps and retries with backoff. Callers decide which
// errors to retry.
package retry

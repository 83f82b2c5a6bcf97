// Package webhook posts notifications to notification.http.url, in order and in the background.
package webhook

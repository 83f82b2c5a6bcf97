package event

// Notification reports snapshot progress. It is committed in order with the surrounding items.
type Notification struct {
	ID        string // ID of the triggering signal; "" to generate one
	Aggregate string // InitialSnapshot or IncrementalSnapshot
	Type      string // the status, such as Started or Completed
	// Data holds the notification's additional fields, except connector_name, which is added
	// when the notification is published.
	Data map[string]string
}

// Values of [Notification.Aggregate]. Blocking snapshots use InitialSnapshot.
const (
	InitialSnapshot     = "Initial Snapshot"
	IncrementalSnapshot = "Incremental Snapshot"
)

// Values of [Notification.Type]. Source: Debezium's SnapshotStatus.
const (
	Started         = "STARTED"
	Paused          = "PAUSED"
	Resumed         = "RESUMED"
	Aborted         = "ABORTED"
	InProgress      = "IN_PROGRESS"
	ChunkInProgress = "TABLE_CHUNK_IN_PROGRESS"
	ChunkCompleted  = "TABLE_CHUNK_COMPLETED"
	ScanCompleted   = "TABLE_SCAN_COMPLETED"
	Completed       = "COMPLETED"
	Skipped         = "SKIPPED"
)

// Field names in [Notification.Data]. LastProcessedKey and MaximumKey hold row values and must
// not be logged. Source: Debezium's InitialSnapshotNotificationService and
// IncrementalSnapshotNotificationService.
const (
	DataCollections   = "data_collections"
	CurrentCollection = "current_collection_in_progress"
	ScannedCollection = "scanned_collection"
	RowsScanned       = "total_rows_scanned"
	ScanStatus        = "status"
	ChunkIndex        = "chunk_index"
	TotalChunks       = "total_chunks"
	LastProcessedKey  = "last_processed_key"
	MaximumKey        = "maximum_key"
)

func (Notification) isItem() {}

package snapshot

// Held is the former name of [ChangeFilter].
//
// Deprecated: use [ChangeFilter].
type Held = ChangeFilter

// Touched is the former name of [ChangedKeys].
//
// Deprecated: use [ChangedKeys].
type Touched = ChangedKeys

// Increment is the former name of [ChunkReader].
//
// Deprecated: use [ChunkReader].
type Increment = ChunkReader

// Notices is the former name of [NotificationConfig].
//
// Deprecated: use [NotificationConfig].
type Notices = NotificationConfig

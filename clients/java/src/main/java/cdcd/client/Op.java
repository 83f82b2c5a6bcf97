package cdcd.client;

/** The operation of a change. A tombstone is a DELETE; an unwrapped row defaults to UPDATE. */
public enum Op {
  CREATE,
  UPDATE,
  DELETE,
  READ,
  TRUNCATE
}

package cdcd.client;

import java.util.List;

/**
 * Changes in the source's order.
 *
 * @param complete false if the assembler stopped waiting for the rest
 */
public record Transaction(String id, List<Change> changes, boolean complete) {}

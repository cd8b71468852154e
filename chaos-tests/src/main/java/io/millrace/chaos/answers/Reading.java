package io.millrace.chaos.answers;

import java.util.List;

/**
 * What a reader got at the end from one of the streams that have had a name.
 *
 * @param replaced when the name was known to belong to a later stream, or {@link Long#MAX_VALUE}
 * @param ids the records, with those of each key in the order in which they were read
 */
public record Reading(String stream, long replaced, List<Integer> ids) {}

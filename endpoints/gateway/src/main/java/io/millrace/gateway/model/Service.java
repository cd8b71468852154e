package io.millrace.gateway.model;

import java.util.List;

/**
 * A service of AWS whose protocol is spoken here.
 *
 * @param target what the X-Amz-Target header has before the dot, for example {@code Kinesis_20131202}
 * @param signingName as in the scope of signatures, for example {@code kinesis}
 * @param contentTypes of bodies that it takes
 */
public record Service(String target, String signingName, List<String> contentTypes) {
    public Service {
        contentTypes = List.copyOf(contentTypes);
    }
}

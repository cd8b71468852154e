package io.millrace.client;

import io.millrace.common.error.MillraceException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of one entry of {@link MillraceClient#putRecords}. Exactly one of {@code stored} and {@code refusal} is
 * non-null.
 *
 * @param stored the location of the stored record, or {@code null} if the record was rejected
 * @param refusal the reason why the record was rejected, or {@code null} if it was stored
 */
public record PutEntryResult(
        @Nullable PutResult stored, @Nullable MillraceException refusal) {

    /** {@return {@code true} if the record was stored, or {@code false} if it was rejected} */
    public boolean isStored() {
        return stored != null;
    }

    /**
     * {@return the location of the stored record}
     *
     * @throws MillraceException if the record was rejected
     */
    public PutResult get() {
        if (refusal != null) {
            throw refusal;
        }
        return Optional.ofNullable(stored).orElseThrow();
    }
}

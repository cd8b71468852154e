package io.millrace.formats.value;

/** Limits the memory of converted rows. An empty object gets every member of its type, so a small record can grow a lot. Not thread-safe. */
public final class ValueBudget {
    private static final int MAX_MIB = 32;
    private static final int BYTES_PER_MEMBER = 4;

    private long bytes;

    void addMembers(int count) throws MisfitException {
        bytes += (long) count * BYTES_PER_MEMBER;
        if (bytes > MAX_MIB << 20) {
            throw new MisfitException(
                    "the rows of the payload take more than " + MAX_MIB + " MiB; send smaller records");
        }
    }
}

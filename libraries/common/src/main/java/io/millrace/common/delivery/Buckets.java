package io.millrace.common.delivery;

import java.util.regex.Pattern;

/** Names of buckets: Amazon S3 User Guide, "general purpose bucket naming rules". In a directory such a name is never a way. */
public final class Buckets {

    /** What a name looks like. */
    public static final Pattern NAME = Pattern.compile("[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]");

    private Buckets() {}

    /** Whether it can be a bucket's name. */
    public static boolean canBe(String name) {
        return NAME.matcher(name).matches();
    }
}

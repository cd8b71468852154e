package io.millrace.registry;

/** Who may write records on the registry's port, if the policies also allow it. */
public enum WriteAccess {
    /** Nobody. */
    DISABLED,
    /** Callers with credentials. */
    AUTHENTICATED,
    /** Also callers without credentials, if the cluster admits them. */
    ANONYMOUS
}

package io.millrace.controller.group.state;

/** How a group reads, as its workers say. */
public enum ReadMode {
    NOT_SAID,
    POLLING,
    FAN_OUT
}

package io.millrace.node.sharestate;

/** The session for which records are locked, and the call with which it got them. */
public record Holder(String session, long call) {}

/**
 * Explores the states in which a crash can leave the files of a real server.
 *
 * <p>A {@link io.millrace.chaos.crash.Scenario} runs the product once, while a preloaded library traces its file operations
 * and a {@link io.millrace.chaos.crash.Ledger} notes what it has promised by each of them. The {@link
 * io.millrace.chaos.crash.Explorer} then cuts that trace at many points, builds what a {@link io.millrace.chaos.crash.Crash}
 * may leave there, and has the scenario check each state against the promises that were made before the cut. The power
 * also fails right after each command that reports success, and in the middle of a long append.
 *
 * <p>A fatal error, a moved log, a store that is put aside, a corrupt block or a violated invariant of the store fails the
 * state. A scenario also fails if its trace lacks a step that it claims, or if replaying the trace does not reproduce the real
 * directory.
 */
package io.millrace.chaos.crash;

/**
 * One history in which real clients write to an aged cluster, while their requests are late and repeated.
 *
 * <p>The applications use librdkafka and Kafka's Java client, both idempotent and with transactions, the AWS SDK for
 * Kinesis, and the Millrace SDK. Java's client uses both transaction protocols. Each application restarts after a few
 * bursts of records, and aborts or abandons some transactions, which commit no consumer offsets.
 *
 * <p>A relay in front of each port delays requests, or breaks the client's connection and delivers them at once or
 * after the client's retry. It also copies accepted Kafka writes outside transactions to another connection. In each
 * round, the disks may throttle, up to two servers lose their metadata updates for seconds, and a topic may be deleted
 * and created again.
 *
 * <p>The rounds continue until each fault has happened several times, and the history fails if one does not, or if an
 * application makes no progress afterward. Finally, the deleted topics are undeleted, and Kafka's client and the
 * Millrace SDK read all streams.
 */
@NullMarked
package io.millrace.chaos.late;

import org.jspecify.annotations.NullMarked;

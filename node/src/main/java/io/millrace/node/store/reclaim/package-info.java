/**
 * Packs records and frees the space of deleted ones. Surveys collect facts about the files, the package {@code plan} decides what is
 * worth doing, and a {@link io.millrace.node.store.reclaim.ReclaimJob} does it. Start with
 * {@link io.millrace.node.store.reclaim.SpaceReclaimer}.
 */
@NullMarked
package io.millrace.node.store.reclaim;

import org.jspecify.annotations.NullMarked;

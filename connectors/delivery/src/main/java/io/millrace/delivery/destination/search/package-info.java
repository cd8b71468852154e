/** Delivers records as documents to OpenSearch or Elasticsearch. */
@NullMarked
package io.millrace.delivery.destination.search;

import org.jspecify.annotations.NullMarked;

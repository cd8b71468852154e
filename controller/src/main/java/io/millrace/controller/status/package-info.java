/** The findings of the cluster's status, from which both its sentences and the gauge for alerts are made. */
@NullMarked
package io.millrace.controller.status;

import org.jspecify.annotations.NullMarked;

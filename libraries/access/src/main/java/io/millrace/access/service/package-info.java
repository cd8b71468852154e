/**
 * The declarations of the public gRPC services, one class for each.
 *
 * <p>Each method has one {@code Call}. To add a service, declare it in a class like {@code SchemaActions}, register that in {@link
 * io.millrace.access.service.PublicServices}, and implement it in the role that the declaration names. Authorization, the access log,
 * the check of the feature level, the proxy on servers without a controller, and the console then follow the declaration.
 *
 * <p>Where AWS has the same operation, an action has the AWS name, so that policies written for AWS work unchanged. All other
 * actions begin with {@code millrace:}.
 */
@NullMarked
package io.millrace.access.service;

import org.jspecify.annotations.NullMarked;

package io.millrace.client;

import java.util.List;
import java.util.Map;

/**
 * Manages identities and the policies and ACLs that determine what they may do.
 *
 * <p>Every method blocks until the response arrives or the client's admin timeout expires, and reports failures by
 * throwing {@link io.millrace.common.error.MillraceException}. Instances are thread-safe.
 */
public interface AccessClient {

    /**
     * {@return the identity under which the servers know this client: {@code user/NAME}, {@code certificate/NAME},
     * {@code server} or {@code anonymous}}
     */
    String caller();

    /** {@return all identities that have policies, sorted by name} */
    List<IdentityDescription> identities();

    /**
     * Creates an identity, or replaces the policies and groups of an existing one.
     *
     * @param identity the complete new definition of the identity
     */
    void putIdentity(IdentityDescription identity);

    /**
     * Creates a role, or replaces its policies, groups and trust policy. {@link #putIdentity} keeps the trust policy.
     *
     * @param role the complete new definition of the role, whose name begins with {@code role/}
     * @param trustPolicy who may assume the role, in the JSON format of AWS IAM; empty for no trust policy
     */
    void putRole(IdentityDescription role, String trustPolicy);

    /** {@return the trust policies of the roles that have one, by the names of the roles} */
    Map<String, String> trustPolicies();

    /**
     * Deletes an identity, which then has no permissions.
     *
     * @param name the name of the identity, as in {@link IdentityDescription#name()}
     * @throws io.millrace.common.error.MillraceException with RESOURCE_IN_USE if it has access keys, ACLs or members,
     *     or if a trust policy names it
     */
    void deleteIdentity(String name);

    /**
     * Creates an access key that has the permissions of a user. To create a key with all permissions, use
     * {@link AdminClient#createAccessKey}.
     *
     * @param user the name of the user, without the {@code user/} prefix
     * @param description the purpose of the key, at most 256 characters; may be empty
     * @return the key and its secret, which cannot be retrieved again
     */
    NewAccessKey createAccessKey(String user, String description);

    /** {@return all policies, including the built-in ones, sorted by name} */
    List<PolicyDescription> policies();

    /**
     * Creates a policy, or replaces the document of an existing one.
     *
     * @param name the name of the policy: 1 to 128 letters, digits and characters from {@code +=,.@_-}
     * @param document the policy document, in the JSON format of AWS IAM
     */
    void putPolicy(String name, String document);

    /**
     * Deletes a policy.
     *
     * @param name the name of the policy
     * @throws io.millrace.common.error.MillraceException with RESOURCE_IN_USE if the policy is attached to an identity
     */
    void deletePolicy(String name);

    /**
     * Evaluates whether an identity may perform an action, and reports which statement decides the outcome.
     *
     * @param identity the name of the identity, as in {@link IdentityDescription#name()}
     * @param action the action, such as {@code kinesis:PutRecord}
     * @param resource the ARN of the resource, or {@code *} for no specific resource
     * @param context the values of condition keys, such as {@code aws:SourceIp}
     * @return the decision
     */
    PolicySimulation simulate(String identity, String action, String resource, Map<String, String> context);

    /** {@return all ACLs, sorted by resource and principal} */
    List<AclBinding> acls();

    /**
     * Adds ACLs. If one is invalid, none is added. Those that exist already are left as they are.
     *
     * @param acls at most 1,000 ACLs
     */
    void createAcls(List<AclBinding> acls);

    /**
     * Removes ACLs.
     *
     * @param acls at most 1,000 ACLs, exactly as they were created
     * @return those of them that existed
     */
    List<AclBinding> deleteAcls(List<AclBinding> acls);

    /** {@return the quotas of users, beginning with the default one} */
    List<UserQuota> quotas();

    /**
     * Changes a quota.
     *
     * @param change the limits to change; an empty one stays as it is, and 0 removes it
     */
    void alterQuota(UserQuota change);

    /** {@return the quotas of Kafka's client IDs, sorted by user and client ID} */
    List<ClientIdQuota> clientIdQuotas();

    /**
     * Changes the quota of a Kafka client ID.
     *
     * @param change the rates to change; an empty one stays as it is, and 0 removes it
     */
    void alterClientIdQuota(ClientIdQuota change);

    /** {@return the passwords of all users, sorted by user and mechanism} */
    List<PasswordDescription> passwords();

    /**
     * Sets a user's password for Kafka clients and the schema registry, and creates a missing user without policies. Only hashes
     * of the password are sent.
     *
     * @param user the name of the user, without the {@code user/} prefix
     * @param password the new password, which must not be empty
     */
    void setPassword(String user, String password);

    /**
     * Like {@link #setPassword}, but with credentials that another system has derived.
     *
     * @param user the name of the user, without the {@code user/} prefix
     * @param credentials at most one for each mechanism
     */
    void importPassword(String user, List<HashedPassword> credentials);

    /**
     * Removes a user's password for all mechanisms, which ends the connections that used it.
     *
     * @param user the name of the user, without the {@code user/} prefix
     * @throws io.millrace.common.error.MillraceException with RESOURCE_NOT_FOUND if the user has none
     */
    void deletePassword(String user);
}

package io.millrace.controller.table.command;

import io.millrace.common.error.ErrorCode;
import io.millrace.controller.coordination.CoordinationOutcome.Refused;

/** Refusals about lease tables; in DynamoDB's words where it has some. */
public final class TableRefusals {

    private TableRefusals() {}

    public static Refused notFound(String table) {
        return new Refused(
                ErrorCode.RESOURCE_NOT_FOUND, "Requested resource not found: Table: " + table + " not found");
    }

    static Refused full(String limit) {
        return new Refused(
                ErrorCode.LIMIT_EXCEEDED,
                "Lease tables can hold at most " + limit
                        + ", because they are meant only for the leases and checkpoints of Kinesis readers."
                        + " Delete the tables of applications that no longer exist.");
    }

    static Refused tooLarge(int bytes, int limit) {
        return new Refused(
                ErrorCode.VALIDATION,
                "Item size has exceeded the maximum allowed size: it has " + bytes
                        + " bytes, and the limit for a lease table is " + limit + ".");
    }

    public static Refused otherKey() {
        return new Refused(ErrorCode.VALIDATION, "The provided key element does not match the schema");
    }

    static Refused missingKey(String attribute) {
        return new Refused(
                ErrorCode.VALIDATION,
                "One or more parameter values were invalid: Missing the key " + attribute + " in the item");
    }

    static Refused keyChanged(String attribute) {
        return new Refused(
                ErrorCode.VALIDATION,
                "One or more parameter values were invalid: Cannot update attribute " + attribute
                        + ". This attribute is part of the key");
    }

    static Refused noPath() {
        return new Refused(
                ErrorCode.VALIDATION, "The document path provided in the update expression is invalid for update");
    }

    static Refused noNumber() {
        return new Refused(ErrorCode.VALIDATION, "An operand in the update expression has an incorrect data type");
    }
}

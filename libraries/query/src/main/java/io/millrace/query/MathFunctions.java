package io.millrace.query;

import java.util.List;
import java.util.function.DoubleBinaryOperator;
import java.util.function.DoubleUnaryOperator;

/** Built-in functions of numbers. They use StrictMath, which gives the same result on every machine. */
final class MathFunctions {

    /** Remainders of huge numbers take longest. */
    private static final int STEPS_PER_CALL = 10;

    private MathFunctions() {}

    static void addTo(Functions functions) {
        addUnary(functions);
        addBinary(functions);
        functions.simple("infinite/0", (in, arguments, run) -> Double.POSITIVE_INFINITY);
        functions.simple("nan/0", (in, arguments, run) -> Double.NaN);
        functions.simple("isinfinite/0", (in, arguments, run) -> in instanceof Double number && number.isInfinite());
        functions.simple("isnan/0", (in, arguments, run) -> in instanceof Double number && number.isNaN());
        functions.simple(
                "isnormal/0",
                (in, arguments, run) -> in instanceof Number number
                        && Double.isFinite(number.doubleValue())
                        && Math.abs(number.doubleValue()) >= Double.MIN_NORMAL);
        functions.simple(
                "fma/3",
                (in, arguments, run) -> Math.fma(
                        Values.number(arguments[0]), Values.number(arguments[1]), Values.number(arguments[2])));
        functions.simple("modf/0", (in, arguments, run) -> {
            double x = Values.number(in);
            run.budget.array(2);
            return List.of(x - truncate(x), truncate(x));
        });
        functions.simple("frexp/0", (in, arguments, run) -> {
            double x = Values.number(in);
            int exponent = x == 0 || !Double.isFinite(x) ? 0 : Math.getExponent(x) + 1;
            run.budget.array(2);
            return List.of(Math.scalb(x, -exponent), (long) exponent);
        });
    }

    private static void addUnary(Functions functions) {
        unary(functions, "floor", Math::floor);
        unary(functions, "ceil", Math::ceil);
        unary(functions, "round", x -> Math.abs(x - truncate(x)) >= 0.5 ? truncate(x) + Math.signum(x) : truncate(x));
        unary(functions, "rint", Math::rint);
        unary(functions, "nearbyint", Math::rint);
        unary(functions, "trunc", MathFunctions::truncate);
        unary(functions, "fabs", Math::abs);
        unary(functions, "sqrt", StrictMath::sqrt);
        unary(functions, "cbrt", StrictMath::cbrt);
        unary(functions, "exp", StrictMath::exp);
        unary(functions, "expm1", StrictMath::expm1);
        unary(functions, "exp2", x -> StrictMath.pow(2, x));
        unary(functions, "exp10", x -> StrictMath.pow(10, x));
        unary(functions, "pow10", x -> StrictMath.pow(10, x));
        unary(functions, "log", StrictMath::log);
        unary(functions, "log1p", StrictMath::log1p);
        unary(functions, "log10", StrictMath::log10);
        // In two parts, so that powers of two give whole numbers.
        unary(functions, "log2", x -> Math.getExponent(x) + StrictMath.log(significand(x)) / StrictMath.log(2));
        unary(functions, "logb", x -> x == 0 ? Double.NEGATIVE_INFINITY : Math.getExponent(x));
        unary(functions, "significand", MathFunctions::significand);
        unary(functions, "sin", StrictMath::sin);
        unary(functions, "cos", StrictMath::cos);
        unary(functions, "tan", StrictMath::tan);
        unary(functions, "asin", StrictMath::asin);
        unary(functions, "acos", StrictMath::acos);
        unary(functions, "atan", StrictMath::atan);
        unary(functions, "sinh", StrictMath::sinh);
        unary(functions, "cosh", StrictMath::cosh);
        unary(functions, "tanh", StrictMath::tanh);
        unary(functions, "asinh", x -> Math.copySign(StrictMath.log(Math.abs(x) + StrictMath.hypot(x, 1)), x));
        unary(functions, "acosh", x -> StrictMath.log(x + StrictMath.sqrt(x - 1) * StrictMath.sqrt(x + 1)));
        unary(functions, "atanh", x -> (StrictMath.log1p(x) - StrictMath.log1p(-x)) / 2);
    }

    private static void addBinary(Functions functions) {
        binary(functions, "pow", StrictMath::pow);
        binary(functions, "atan2", StrictMath::atan2);
        binary(functions, "hypot", StrictMath::hypot);
        binary(functions, "fmin", Math::min);
        binary(functions, "fmax", Math::max);
        binary(functions, "fmod", (x, y) -> x % y);
        binary(functions, "fdim", (x, y) -> Math.max(0, x - y));
        binary(functions, "copysign", Math::copySign);
        binary(functions, "drem", StrictMath::IEEEremainder);
        binary(functions, "remainder", StrictMath::IEEEremainder);
        binary(functions, "nextafter", Math::nextAfter);
        binary(functions, "nexttoward", Math::nextAfter);
        for (String name : List.of("ldexp", "scalb", "scalbln")) {
            binary(functions, name, (x, y) -> Math.scalb(x, (int) y));
        }
    }

    private static double truncate(double x) {
        return x < 0 ? Math.ceil(x) : Math.floor(x);
    }

    private static double significand(double x) {
        return Math.scalb(x, -Math.getExponent(x));
    }

    private static void unary(Functions functions, String name, DoubleUnaryOperator function) {
        functions.simple(name + "/0", (in, arguments, run) -> {
            run.budget.step(STEPS_PER_CALL);
            return function.applyAsDouble(Values.number(in));
        });
    }

    private static void binary(Functions functions, String name, DoubleBinaryOperator function) {
        functions.simple(name + "/2", (in, arguments, run) -> {
            run.budget.step(STEPS_PER_CALL);
            return Numbers.of(function.applyAsDouble(Values.number(arguments[0]), Values.number(arguments[1])));
        });
    }
}

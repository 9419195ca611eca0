using System.Buffers;
using System.Globalization;
using System.Numerics;

namespace OrleansGeo.Expressions;

/// <summary>money, as in the locale C: cents in 64 bits. It is compared and stored as a numeric, so REST sees a decimal.</summary>
internal sealed class MoneyBehavior : NumericBehavior
{
    public const int Scale = 2;

    private const string Name = "money";

    public override int Length => sizeof(long);

    public override char StorageStrategy => 'p';

    /// <summary>Returns the cents of any finite number, rounded.</summary>
    public static BigInteger CentsOf(SqlValue number) => number.AsNumeric.Round(Scale).Unscaled;

    /// <summary>Returns an amount, or fails with 22003.</summary>
    public static SqlValue FromCents(BigInteger cents)
    {
        CheckRange(cents >= long.MinValue && cents <= long.MaxValue);

        return new Numeric(cents, Scale).ToValue();
    }

    /// <summary>Rounds a numeric to an amount. It fails for NaN, an infinity, or a number that is out of range.</summary>
    public static SqlValue FromNumber(SqlValue number)
    {
        if (!number.AsNumeric.IsFinite)
        {
            throw new SqlException(SqlStates.FeatureNotSupported, $"cannot convert {number.AsNumeric} to money");
        }

        return FromCents(CentsOf(number));
    }

    public static void CheckRange(bool isInRange) => SqlException.ThrowIf(!isInRange, SqlStates.NumericOutOfRange, "money out of range");

    // A sign may stand before or after the number, and an opening parenthesis is a minus.
    public override SqlValue Parse(string text, EvaluationContext context)
    {
        var rest = SkipSymbol(text);
        var isNegative = rest is ['-' or '(', ..];
        rest = SkipSymbol(rest is ['-' or '(' or '+', ..] ? rest[1..] : rest);
        var cents = TakeCents(ref rest);
        if (rest.ContainsAnyExcept(NumericText.Spaces + ")$+-"))
        {
            throw InvalidText(Name, text);
        }

        return FromCents(isNegative || rest.Contains('-') ? -cents : cents);
    }

    public override string Format(SqlValue value, EvaluationContext context)
    {
        var cents = CentsOf(value);
        var (whole, rest) = BigInteger.DivRem(BigInteger.Abs(cents), Numeric.PowerOfTen(Scale));
        return string.Create(CultureInfo.InvariantCulture, $"{(cents.Sign < 0 ? "-" : "")}${whole:N0}.{rest:D2}");
    }

    public override SqlValue ReadBinary(ref WireReader reader, EvaluationContext context) => FromCents(reader.Read<long>());

    public override void WriteBinary(IBufferWriter<byte> output, SqlValue value) => output.WriteNumber((long)CentsOf(value));

    public override bool HasLimits(SqlType type) => true;

    public override Datum Assign(Datum value, StoredType column, EvaluationContext context) =>
        column.Store(FromNumber(FromStored(value, column, context)));

    public override bool Holds(SqlType type, SqlType other) => other.Kind == TypeKind.Money;

    private static ReadOnlySpan<char> SkipSymbol(ReadOnlySpan<char> text) =>
        (text.TrimStart(NumericText.Spaces) is ['$', .. var rest] ? rest : text).TrimStart(NumericText.Spaces);

    // Commas may stand anywhere before the digit that rounds the cents.
    private static BigInteger TakeCents(ref ReadOnlySpan<char> rest)
    {
        var (cents, decimals) = (BigInteger.Zero, default(int?));
        for (; !rest.IsEmpty; rest = rest[1..])
        {
            if (char.IsAsciiDigit(rest[0]) && decimals != Scale)
            {
                CheckRange(cents <= long.MaxValue);

                (cents, decimals) = ((cents * 10) + (rest[0] - '0'), decimals + 1);
            }
            else if (rest[0] == '.' && decimals is null)
            {
                decimals = 0;
            }
            else if (rest[0] != ',')
            {
                break;
            }
        }

        var isRoundedUp = NumericText.TakeDigits(ref rest) is [>= '5', ..];
        return (cents * Numeric.PowerOfTen(Scale - (decimals ?? 0))) + (isRoundedUp ? 1 : 0);
    }
}

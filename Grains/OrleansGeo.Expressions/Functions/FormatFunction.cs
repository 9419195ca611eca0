using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>One call of the function format. A specifier is <c>%[position$][-][width]type</c>, with the types s, I and L.</summary>
internal sealed class FormatFunction
{
    private readonly Invocation _call;
    private readonly string _pattern;
    private readonly StringBuilder _result = new();
    private int _position;
    private int _lastArgument;

    private FormatFunction(Invocation call) => (_call, _pattern) = (call, call[0].AsText);

    private char Next
    {
        get
        {
            Require(_position < _pattern.Length, "unterminated format() type specifier");
            return _pattern[_position];
        }
    }

    public static void AddTo(FunctionCatalog catalog)
    {
        const FunctionTraits Traits = FunctionTraits.Stable | FunctionTraits.AcceptsNulls;
        catalog.Add("format", [SqlType.Text], SqlType.Text, Run, Traits);
        catalog.Add("format", [SqlType.Text, SqlType.Any], SqlType.Text, Run, Traits | FunctionTraits.Variadic);
    }

    private static SqlValue Run(Invocation call) => call[0].IsNull ? default : SqlValue.Text(new FormatFunction(call).Format());

    private static string Quote(string? text, char type) => type switch
    {
        's' => text ?? "",
        'L' => text is null ? "NULL" : CatalogFunctions.LiteralOf(text),
        _ => Identifiers.Quote(
            text ?? throw new SqlException(SqlStates.NullNotAllowed, "null values cannot be formatted as an SQL identifier")),
    };

    private static void Require(bool isValid, [ConstantExpected] string message) =>
        SqlException.ThrowIf(!isValid, SqlStates.InvalidParameterValue, message);

    private static void CheckRange(bool isInRange) =>
        SqlException.ThrowIf(!isInRange, SqlStates.NumericOutOfRange, "number is out of range");

    private string Format()
    {
        while (_position < _pattern.Length)
        {
            if (!Accept('%') || Next == '%')
            {
                _result.AppendBounded(_pattern.AsSpan(_position++, 1));
            }
            else
            {
                AppendSpecifier();
            }
        }

        return _result.ToString();
    }

    private void AppendSpecifier()
    {
        var (position, width) = (default(int?), ReadNumber());
        var (isLeft, takesWidth, widthPosition) = (false, false, default(int?));
        if (width is null || Next == '$')
        {
            position = AsPosition(width);
            while (Accept('-'))
            {
                isLeft = true;
            }

            takesWidth = Accept('*');
            (widthPosition, width) = takesWidth ? (AsPosition(ReadNumber()), default(int?)) : (default(int?), ReadNumber());
        }

        if (Next is not ('s' or 'I' or 'L'))
        {
            throw new SqlException(SqlStates.InvalidParameterValue, $"unrecognized format() type specifier \"{Next}\"");
        }

        var type = _pattern[_position++];
        var least = takesWidth ? TakeWidth(widthPosition) : width ?? 0;
        var text = Quote(TakeText(position), type);
        CheckRange(least != int.MinValue);

        var padding = Math.Max(0, Math.Abs(least) - CodePoints.Count(text));
        ValueLimits.CheckLength((long)_result.Length + text.Length + padding);
        isLeft |= least < 0;
        _result.Append(' ', isLeft ? 0 : padding).Append(text).Append(' ', isLeft ? padding : 0);
    }

    private int TakeWidth(int? position) => TakeText(position) is { } text ? (int)SqlType.Integer.Parse(text, _call.Context).AsInt64 : 0;

    // A pattern can use a large argument many times.
    private string? TakeText(int? position)
    {
        _lastArgument = position ?? _lastArgument + 1;
        Require(_lastArgument < _call.Count, "too few arguments for format()");

        var value = _call[_lastArgument];
        _call.Context.Spend(value.WorkBytes);
        return value.IsNull ? null : _call.TypeOf(_lastArgument).Format(value, _call.Context);
    }

    private int? AsPosition(int? number)
    {
        if (number is null)
        {
            return null;
        }

        Require(Accept('$'), "width argument position must be ended by \"$\"");
        Require(number != 0, "format specifies argument 0, but arguments are numbered from 1");

        return number;
    }

    private int? ReadNumber()
    {
        long? number = null;
        for (; char.IsAsciiDigit(Next); _position++)
        {
            number = (10 * (number ?? 0)) + (Next - '0');
            CheckRange(number <= int.MaxValue);
        }

        return (int?)number;
    }

    private bool Accept(char expected)
    {
        var found = Next == expected;
        _position += found ? 1 : 0;
        return found;
    }
}

using System.Text.RegularExpressions;

namespace OrleansGeo.Expressions;

/// <summary>A pattern of to_char and to_number for exact numbers. Its symbols are those of the locale C.</summary>
internal sealed partial class NumberPattern
{
    private const int LengthMax = 1000;

    private readonly HashSet<string> _codes = [];

    private NumberPattern(string pattern)
    {
        if (pattern.Length > LengthMax)
        {
            throw SqlException.Unsupported($"a pattern of a number with more than {LengthMax} characters");
        }

        foreach (Match match in Part().Matches(pattern))
        {
            var code = match.Groups["code"].Value.ToUpperInvariant() switch { "D" => ".", "G" => ",", var other => other };
            Count(code);
            _codes.Add(code);
            Parts.Add((code, code.Length > 0 ? match.Value : string.Concat(match.Groups["text"].Captures.Select(static one => one.Value))));
        }
    }

    /// <summary>Each part has its code in upper case, and its spelling. A literal text has an empty code.</summary>
    public List<(string Code, string Text)> Parts { get; } = [];

    public int WholeDigits { get; private set; }

    public int FractionDigits { get; private set; }

    /// <summary>The number of digits before the first 0 of the whole part; null if it has no 0.</summary>
    public int? ZerosStart { get; private set; }

    /// <summary>The number of digits up to the last 0.</summary>
    public int ZerosEnd { get; private set; }

    public int DigitsBeforeSign { get; private set; }

    /// <summary>Whether a sign has a fixed place, rather than one next to the digits.</summary>
    public bool HasFixedSign => Has("MI") || Has("PL") || Has("SG");

    public static void AddTo(FunctionCatalog catalog)
    {
        var text = SqlType.Text;
        catalog.AddUnsupported("to_char", SqlType.Real, text);
        catalog.AddUnsupported("to_char", SqlType.Double, text);
        foreach (var type in (SqlType[])[SqlType.Integer, SqlType.BigInt, SqlType.Numeric])
        {
            catalog.Add("to_char", [type, text], text, Format);
        }

        catalog.Add("to_number", [text, text], SqlType.Numeric, Read);
    }

    public bool Has(string code) => _codes.Contains(code);

    private static SqlValue Format(Invocation call)
    {
        var number = call.TypeOf(0).IsInteger ? new(call[0].AsInt64, 0) : call[0].AsNumeric;
        SqlException.UnsupportedIf(!number.IsFinite, "to_char of a number that is not finite");
        return SqlValue.Text(new NumberWriter(new(call[1].AsText), number).Write());
    }

    private static SqlValue Read(Invocation call) =>
        call[1].AsText.Length == 0 ? default : new NumberReader(new(call[1].AsText), call[0].AsText).Read().ToValue();

    [GeneratedRegex("""
        (?<code>EEEE|eeee|FM|fm|MI|mi|PL|pl|PR|pr|RN|rn|SG|sg|SP|sp|TH|th|[09.,BCDGLSVbcdglsv])
        | "(?:\\(?<text>.)|(?<text>[^"]))*"?
        | \\(?<text>")
        | (?<text>\p{Cs}{2}|.)
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.Singleline)]
    private static partial Regex Part();

    private bool Conflicts(string code) => code switch
    {
        "9" or "0" => Has("PR"),
        "." => Has("."),
        "S" => Has("S") || Has("PR") || HasFixedSign,
        "PR" => Has("S") || HasFixedSign,
        "MI" or "PL" or "SG" => Has("S"),
        _ => false,
    };

    private void Count(string code)
    {
        if (Conflicts(code))
        {
            throw new SqlException(SqlStates.SyntaxError, $"\"{code}\" conflicts with an earlier part of the pattern");
        }

        switch (code)
        {
            case "EEEE" or "RN" or "V":
                throw SqlException.Unsupported($"{code} in the pattern of a number");
            case "9" or "0" when Has("."):
                FractionDigits++;
                break;
            case "9" or "0":
                ZerosStart ??= code == "0" ? WholeDigits : null;
                WholeDigits++;
                break;
            case "S":
                DigitsBeforeSign = WholeDigits;
                break;
        }

        ZerosEnd = code == "0" ? WholeDigits + FractionDigits : ZerosEnd;
    }
}

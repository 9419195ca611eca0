using System.Text;
using System.Text.RegularExpressions;

namespace OrleansGeo.Sql;

/// <summary>Statements of SQL.</summary>
/// <param name="Text">The statements, separated by semicolons.</param>
/// <param name="Parameters">The values of <c>$1</c>, <c>$2</c> and so on. A string gets its type from its place, as a literal does.</param>
[Encoded]
internal sealed partial record SqlText(string Text, ImmutableArray<Datum> Parameters)
{
    /// <summary>The maximum length of the text.</summary>
    public const int CharsMax = 1 << 20;

    /// <summary>The maximum number of parameters.</summary>
    public const int ParametersMax = ushort.MaxValue;

    /// <summary>The words of which every statement that writes has one, as a regular expression.</summary>
    public const string WriteWords =
        $@"insert|update|delete|upsert|merge(?=\s+into\b)|truncate|nextval|setval|{SchemaWords}|{CallWords}";

    // A function of a user may write. So any name before a parenthesis counts, unless it is one of the usual words of a query.
    private const string CallWords = $@"call|(?!(?:{QueryWords})\s*\()\w+(?=[$""]*\s*\()";

    private const string QueryWords = "select|from|where|and|or|not|in|on|as|by|join|using|exists|any|all|some|values|over|filter|union"
        + "|except|intersect|having|when|then|else|case|between|distinct|lateral|materialized|limit|offset|explain|array|row|cast"
        + "|coalesce|nullif|greatest|least|extract|substring|trim|numeric|decimal|varchar|count|sum|avg|min|max|array_agg|string_agg"
        + "|row_number|rank|lower|upper|length|abs|round|now|date_trunc|to_char|unnest|generate_series|pg_sleep|current_setting"
        + "|gateway_region|follower_read_timestamp|with_max_staleness";

    // Many columns have the name comment. An INTO without a verb before it may be that of a SELECT. Escapes can hide the words in a DO.
    private const string SchemaWords = @"create|alter|drop|comment(?=\s+on\b|\s*(?:/\*|--))|into(?<!\b(?:insert|upsert|merge)\s+into)"
        + @"|do(?=\s*(?:language\b|\$|e?'|/\*|--))";

    /// <summary>The region of the called node, if that has passed the statements on; else null.</summary>
    public string? GatewayRegion { get; init; }

    /// <summary>The region in which the called node looks for the record of a forwarded write; null for the usual one.</summary>
    public string? RecordRegion { get; init; }

    /// <summary>Null unless it is one statement from a connection of PostgreSQL's protocol.</summary>
    [EncodedAs("OptionalConnection")]
    public SqlConnection? Connection { get; init; }

    public SqlRights Rights { get; init; } = SqlRights.All;

    /// <summary>See <see cref="TransactionBegin.Caller"/>. It applies if the statements need a draft.</summary>
    [NotEncoded]
    public string? Caller { get; init; }

    /// <inheritdoc cref="TransactionBegin.CallerOpenMax"/>
    [NotEncoded]
    public int? CallerOpenMax { get; init; }

    /// <summary>The positions of the parameters that <see cref="ArrayOf"/> has made. Their places must give them an array type.</summary>
    public ImmutableArray<int> Arrays { get; init; } = [];

    /// <summary>
    /// False only if the statements certainly do not write. Clients have no parser, so a word in a string or a comment counts too.
    /// </summary>
    public bool MayWrite => WriteWord().IsMatch(Text);

    /// <summary>False only if the statements certainly do not change a schema.</summary>
    public bool MayChangeSchema => SchemaWord().IsMatch(Text);

    /// <summary>Returns the parameter for an array of values.</summary>
    public static Datum ArrayOf(IEnumerable<Datum> items)
    {
        var text = new StringBuilder("{");
        foreach (var item in items)
        {
            var escaped = TextOf(item).Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal);
            text.Append(text.Length > 1 ? "," : "").Append(item.IsNull ? "NULL" : $"\"{escaped}\"");
        }

        return Datum.FromString(text.Append('}').ToString());
    }

    // SQL would round the nanoseconds of a text, but sees stored times without theirs.
    private static string TextOf(Datum value) => value.Type switch
    {
        _ when value.InfinitySign != 0 => value.ToString(),
        DatumType.Bytes => $"\\x{Convert.ToHexStringLower(value.AsBytes())}",
        DatumType.Timestamp => $"{Datum.FromTimestamp(value.AsTimestamp().UnixSeconds, value.AsTimestamp().Nanos / 1_000 * 1_000)}",
        DatumType.DateTime => $"{Datum.FromDateTime(value.AsDateTime().Seconds, value.AsDateTime().Nanos / 1_000 * 1_000)}",
        _ => value.ToString(),
    };

    [GeneratedRegex($"(?<![a-z0-9_])(?:{WriteWords})(?![a-z0-9_])", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex WriteWord();

    [GeneratedRegex($"(?<![a-z0-9_])(?:{SchemaWords})(?![a-z0-9_])", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex SchemaWord();
}

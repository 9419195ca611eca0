using System.Text.Json;
using OrleansGeo.Api.Views;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Requests;

/// <summary>
/// Reads the text of <c>where</c>. Literals are those of <see cref="LiteralScanner"/>. Keywords may have any letter case.
/// A column may stand in double quotes, as in SQL.
/// <code>
/// list       = any ("," any)*
/// any        = all ("or" all)*
/// all        = term ("and" term)*
/// term       = "(" list ")" | column ("." step)* (operator literal | "is" ["not"] "null")
/// </code>
/// A text that is valid as a <i>plain list</i> is read as one: a plain list has only commas and comparisons of whole columns, and its
/// literals without quotes end only at a comma. So <c>title=war or peace</c> is one comparison, as clients have always relied on.
/// A literal without quotes must be ordinary text: see <see cref="ForeignSyntax"/>.
/// </summary>
internal ref struct ConditionParser
{
    private readonly TableInfo _table;
    private readonly string _field;
    private readonly bool _expectsPlainList;
    private ReadOnlySpan<char> _rest;
    private GeoError? _error;
    private bool _isPlainList = true;
    private bool _hasKeywordInLiteral;
    private string? _literalWithParenthesis;
    private string? _foreignSyntax;
    private string? _nameAsLiteral;
    private int _comparisons;
    private int _depth;

    private ConditionParser(string text, TableInfo table, string field, bool expectsPlainList)
    {
        _rest = text;
        (_table, _field, _expectsPlainList) = (table, field, expectsPlainList);
    }

    /// <summary>Returns the conditions that must all hold; none for an empty text, or if there is an error.</summary>
    /// <param name="text">The text.</param>
    /// <param name="table">The table whose columns the text names.</param>
    /// <param name="field">The name of the text in errors.</param>
    /// <param name="error">Null if the text is valid.</param>
    public static ImmutableArray<ScanCondition> Parse(string text, TableInfo table, string field, out GeoError? error)
    {
        var parser = Read(text, table, field, out var conditions);

        // Such a parenthesis may have closed a group, so it is also the likely cause of any other error.
        error = parser is { _isPlainList: false, _literalWithParenthesis: { } literal }
            ? Refusal.Malformed(
                field, "bad-condition",
                $"'{field}' has a parenthesis in a text without quotes, at {DatumText.Quote(literal)}. Put the text in single quotes, "
                + "as in city='Halle (Saale)'.")
            : parser._foreignSyntax is { } fault ? Ambiguous(field, fault)
            : parser._error;
        return error is null ? conditions : [];
    }

    /// <summary>
    /// Returns an error for a valid text that may be a mistake: <c>city!=Oslo or Rome</c>, or <c>home!=work</c> where work is a column.
    /// Exports, and requests that do not return the rows, refuse such a text, because their caller would not notice the mistake.
    /// </summary>
    public static GeoError? CheckAmbiguity(string? text, TableInfo table, string field)
    {
        var parser = Read(text ?? "", table, field, out _);
        return parser._hasKeywordInLiteral
            ? Ambiguous(field, $"a text without quotes contains 'or' or 'and'. {ForeignSyntax.JoinAdvice}")
            : parser._nameAsLiteral is { } fault ? Ambiguous(field, fault)
            : null;
    }

    /// <summary>Returns a column as a condition must name it.</summary>
    public static string NameOf(string column) => column.All(IsPartOfName) ? column : QuotedNames.Quote(column);

    private static GeoError Ambiguous(string field, string fault) => Refusal.Malformed(field, "ambiguous-condition", $"'{field}': {fault}");

    private static ConditionParser Read(string text, TableInfo table, string field, out ImmutableArray<ScanCondition> conditions)
    {
        var parser = new ConditionParser(text, table, field, expectsPlainList: true);
        conditions = parser.ReadText();
        if (parser._error is not null || !parser._isPlainList)
        {
            parser = new(text, table, field, expectsPlainList: false);
            conditions = parser.ReadText();
        }

        return parser;
    }

    private ImmutableArray<ScanCondition> ReadText()
    {
        var conditions = _rest.IsEmpty ? [] : ReadList();
        if (!_rest.TrimStart(' ').IsEmpty)
        {
            Expected("a comma, 'and' or 'or'");
        }

        return _error is null ? conditions : [];
    }

    private ImmutableArray<ScanCondition> ReadList()
    {
        var conditions = ImmutableArray.CreateBuilder<ScanCondition>();
        do
        {
            // Only conditions of the list itself restrict the partitions of a scan.
            if (ReadAny() is { } condition)
            {
                conditions.AddRange(condition.Operator == ScanOperator.And ? condition.Operands : [condition]);
            }
        }
        while (_error is null && TryTake(','));
        return conditions.ToImmutable();
    }

    private ScanCondition? ReadAny()
    {
        var any = ReadAll();
        while (any is not null && TryTakeKeyword("or"))
        {
            any = ReadAll() is { } next ? any.Or(next) : null;
        }

        return any;
    }

    private ScanCondition? ReadAll()
    {
        var all = ReadTerm();
        while (all is not null && TryTakeKeyword("and"))
        {
            all = ReadTerm() is { } next ? all.And(next) : null;
        }

        return all;
    }

    private ScanCondition? ReadTerm()
    {
        if (!TryTake('('))
        {
            return ++_comparisons <= ScanCondition.ComparisonsMax ? ReadComparison() : Fail(new(
                GeoErrorKind.TooLarge, "too-many-conditions", $"'{_field}' has more than {ScanCondition.ComparisonsMax} conditions.",
                _field));
        }

        _isPlainList = false;
        if (++_depth > ScanCondition.DepthMax)
        {
            return Fail(new(
                GeoErrorKind.TooLarge, "condition-too-deep", $"'{_field}' has more than {ScanCondition.DepthMax} levels.", _field));
        }

        var list = ReadList();
        _depth--;
        return _error is not null || !TryTake(')') ? Expected("a closing parenthesis")
            : list is [var only] ? only
            : ScanCondition.Group(ScanOperator.And, list);
    }

    private ScanCondition? ReadComparison()
    {
        _rest = _rest.TrimStart(' ');
        var start = _rest;
        var name = TakeColumn();
        if (name.Length == 0 || !TryTakePath(out var path))
        {
            return Expected(name.Length == 0 ? "the name of a column" : "the name of a member, or a position");
        }

        var literal = (Text: "", Bare: default(string));
        var comparison = TakeOperator();
        var before = start[..^_rest.Length];
        var testsNull = comparison is ScanOperator.IsNull or ScanOperator.IsNotNull;
        if (comparison is null || (!testsNull && !TryTakeLiteral(out literal)))
        {
            return literal.Bare?.Contains('%') == true
                ? Fail(Refusal.Malformed(
                    _field, "bad-condition",
                    $"'{_field}': {DatumText.Quote(literal.Bare)} has a % that begins no escape. Conditions have no patterns. If it is a "
                    + "text, put it in single quotes, or write % as %25."))
                : Expected(comparison is null ? "one of = != < <= > >=, 'is null' or 'is not null'" : "a value");
        }

        if (_table.IndexOf(name) is not (>= 0 and var position))
        {
            return Fail(Refusal.Wrong(_field, "unknown-column", $"'{_field}': {_table.Spec.Name} has no column {DatumText.Quote(name)}."));
        }

        var (type, value) = (_table.Spec.Columns[position].Type, Datum.Null);
        var why = !path.IsEmpty && type != DatumType.Json ? $"only a json column has members, and its type is {SchemaWords.Of(type)}"
            : testsNull ? null
            : path.IsEmpty ? ParseValue(type, literal.Text, out value)
            : ParseMemberValue(literal.Text, isQuoted: literal.Bare is null, out value);

        // Valid JSON and valid values of other types than text have only one meaning.
        if (literal.Bare is { } bare && (type is DatumType.String or DatumType.Bytes || ParseValue(type, literal.Text, out _) is not null))
        {
            CheckBare(type == DatumType.String || !path.IsEmpty ? bare : bare.Trim(' '), type, before, comparison.Value);
        }

        // A request that is repeated after its column was widened must stay the same request.
        value = _table.HistoryOf(position)?.FormerType is { } former ? DatumWidening.Back(former, value) : value;
        return why is null
            ? new ScanCondition(name, comparison.Value, value).At(path)
            : Fail(Refusal.Wrong(_field, "wrong-type", $"'{_field}', column {name}: {why}."));
    }

    private void CheckBare(string literal, DatumType type, ReadOnlySpan<char> before, ScanOperator comparison)
    {
        // These quotes and brackets are those of JSON, whose own error is more exact.
        if (type == DatumType.Json && literal is ['"' or '[' or '{', ..] && !ForeignSyntax.HasJoinOperator(literal))
        {
            return;
        }

        _foreignSyntax ??= type == DatumType.Json && ForeignSyntax.HasJoinOperator(literal)
            ? $"{DatumText.Quote(literal)} has && or ||. {ForeignSyntax.JoinAdvice}"
            : ForeignSyntax.Describe(
                literal, before.ToString().Replace(" ", "", StringComparison.Ordinal), comparison == ScanOperator.Equal, _table);
        _nameAsLiteral ??= comparison == ScanOperator.Equal ? null : ForeignSyntax.DescribeName(literal, _table);
    }

    // Spaces belong to the value of a string. Around a number, a time or a uuid they are ignored.
    private static string? ParseValue(DatumType type, string text, out Datum value) =>
        DatumText.TryParse(type, type == DatumType.String ? text : text.Trim(' '), out value, out var why) ? null : why;

    // A member has no declared type, so the literal decides: it is a string unless it is JSON without quotes around it.
    private static string? ParseMemberValue(string text, bool isQuoted, out Datum value)
    {
        if (!isQuoted && ParseValue(DatumType.Json, text, out value) is var why && (why is null || text is ['"' or '[' or '{', ..]))
        {
            return why ?? (value.IsNull ? "write 'is null' or 'is not null' to test for null" : null);
        }

        return ParseValue(DatumType.String, text, out value)
            ?? ParseValue(DatumType.Json, $"\"{JsonEncodedText.Encode(text)}\"", out value);
    }

    private string TakeColumn()
    {
        if (QuotedNames.LengthAtStart(_rest) is not (> 0 and var length))
        {
            return TakeName();
        }

        var name = QuotedNames.Unquote(_rest[..length].ToString());
        _rest = _rest[length..];
        return name;
    }

    private string TakeName()
    {
        var length = 0;
        while (length < _rest.Length && IsPartOfName(_rest[length]))
        {
            length++;
        }

        var name = _rest[..length].ToString();
        _rest = _rest[length..];
        return name;
    }

    private bool TryTakePath(out ImmutableArray<string> path)
    {
        path = [];
        while (_rest is ['.', ..] && path.Length <= DatumJson.DepthMax)
        {
            _isPlainList = false;
            _rest = _rest[1..];
            var step = "";
            if (!(_rest is ['\'', ..] ? LiteralScanner.TryTakeQuoted(ref _rest, out step) : (step = TakeName()).Length > 0))
            {
                return false;
            }

            path = path.Add(step);
        }

        return true;
    }

    private ScanOperator? TakeOperator()
    {
        if (TryTakeKeyword("is"))
        {
            var test = TryTakeKeyword("not") ? ScanOperator.IsNotNull : ScanOperator.IsNull;
            return TryTakeKeyword("null") ? test : null;
        }

        var isSpaced = _rest is [' ', ..];
        _rest = _rest.TrimStart(' ');
        var (comparison, length) = _rest switch
        {
            ['<', '=', ..] => (ScanOperator.LessOrEqual, 2),
            ['>', '=', ..] => (ScanOperator.GreaterOrEqual, 2),
            ['!', '=', ..] or ['<', '>', ..] => (ScanOperator.NotEqual, 2),
            ['<', ..] => (ScanOperator.Less, 1),
            ['>', ..] => (ScanOperator.Greater, 1),
            ['=', ..] => (ScanOperator.Equal, 1),
            _ => (default(ScanOperator?), 0),
        };

        // People write "a = b". If there is a space before the operator, the space after it belongs to the operator too.
        _rest = _rest[length..];
        _rest = isSpaced && _rest is [' ', ..] ? _rest[1..] : _rest;
        return comparison;
    }

    // Bare is the literal as it is written; null if it has quotes.
    private bool TryTakeLiteral(out (string Text, string? Bare) literal)
    {
        literal = ("", null);
        if (_rest.TrimStart(' ') is ['\'', ..])
        {
            _rest = _rest.TrimStart(' ');
            return LiteralScanner.TryTakeQuoted(ref _rest, out literal.Text);
        }

        var length = 0;
        for (; length < _rest.Length && _rest[length] != ','; length++)
        {
            if (EndsLiteral(_rest[length..]))
            {
                if (!_expectsPlainList)
                {
                    break;
                }

                _hasKeywordInLiteral = true;
            }
        }

        var bare = _rest[length..] is [] or [',', ..] ? _rest[..length] : _rest[..length].TrimEnd(' ');
        _rest = _rest[length..];
        literal.Bare = bare.ToString();
        _literalWithParenthesis ??= bare.ContainsAny('(', ')') ? literal.Bare : null;
        return !bare.IsEmpty && PercentText.TryDecode(bare, plusIsSpace: false, out literal.Text);
    }

    private readonly bool EndsLiteral(ReadOnlySpan<char> text) =>
        (text[0] == ')' && _depth > 0) || (text[0] == ' ' && (BeginsWith(text[1..], "or") || BeginsWith(text[1..], "and")));

    private bool TryTake(char sign)
    {
        var next = _rest.TrimStart(' ');
        var isNext = !next.IsEmpty && next[0] == sign;
        _rest = isNext ? next[1..] : _rest;
        return isNext;
    }

    private bool TryTakeKeyword(string keyword)
    {
        var next = _rest.TrimStart(' ');
        var isNext = BeginsWith(next, keyword);
        _rest = isNext ? next[keyword.Length..] : _rest;
        _isPlainList &= !isNext;
        return isNext;
    }

    private static bool BeginsWith(ReadOnlySpan<char> text, string keyword) =>
        text.StartsWith(keyword, StringComparison.OrdinalIgnoreCase)
        && (text.Length == keyword.Length || !IsPartOfName(text[keyword.Length]));

    private static bool IsPartOfName(char c) => char.IsLetterOrDigit(c) || c is '-' or '_' or '~';

    private ScanCondition? Expected(string what) => Fail(Refusal.Malformed(
        _field, "bad-condition",
        $"'{_field}': expected {what} {(_rest.IsEmpty ? "at the end" : $"at {DatumText.Quote(_rest)}")}. "
        + "Conditions look like total>=50,(city='Oslo' or city is null)."));

    private ScanCondition? Fail(GeoError error)
    {
        _error ??= error;
        return null;
    }
}

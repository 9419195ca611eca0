using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>The functions of text. Positions and lengths count code points, and positions begin at 1.</summary>
internal static class TextFunctions
{
    public static void AddTo(FunctionCatalog catalog)
    {
        AddMeasures(catalog);
        AddParts(catalog);
        AddConcatenations(catalog);
        var (text, integer) = (SqlType.Text, SqlType.Integer);
        AddCase(catalog, "lower", static (value, collation) => collation?.ToLower(value) ?? CodePoints.ToLower(value));
        AddCase(catalog, "upper", static (value, collation) => collation?.ToUpper(value) ?? CodePoints.ToUpper(value));
        AddCase(catalog, "initcap", static (value, collation) => collation?.Capitalize(value) ?? Capitalize(value));
        catalog.Add("reverse", text, text, a => SqlValue.Text(Reverse(a.AsText)));
        catalog.Add("chr", integer, text, a => SqlValue.Text(Character(a.AsInt64)));
        catalog.Add("repeat", text, integer, text, (a, b) => SqlValue.Text(Repeat(a.AsText, a.AsText.Length * Math.Max(b.AsInt64, 0))));
        catalog.Add("replace", text, text, text, text, (a, b, c) => SqlValue.Text(Replace(a.AsText, b.AsText, c.AsText)));
        catalog.Add("translate", text, text, text, text, (a, b, c) => SqlValue.Text(Translate(a.AsText, b.AsText, c.AsText)));
        foreach (var (name, atStart) in new[] { ("lpad", true), ("rpad", false) })
        {
            catalog.Add(name, text, integer, text, (a, b) => SqlValue.Text(Pad(a.AsText, b.AsInt64, " ", atStart)));
            catalog.Add(name, text, integer, text, text, (a, b, c) => SqlValue.Text(Pad(a.AsText, b.AsInt64, c.AsText, atStart)));
        }

        foreach (var (name, start, end) in new[] { ("btrim", true, true), ("ltrim", true, false), ("rtrim", false, true) })
        {
            catalog.Add(name, text, text, a => SqlValue.Text(Trim(a.AsText, " ", start, end)));
            catalog.Add(name, text, text, text, (a, b) => SqlValue.Text(Trim(a.AsText, b.AsText, start, end)));
        }
    }

    /// <summary>Returns the counts of the items before the start of a substring, and before its end.</summary>
    public static (long Start, long End) SubstringBounds(long start, long count)
    {
        SqlException.ThrowIf(count < 0, SqlStates.SubstringError, "negative substring length not allowed");
        return (Math.Max(start - 1, 0), Math.Max(start - 1 + count, 0));
    }

    /// <summary>Returns the counts of the items before the part that overlay removes, and before the part that follows it.</summary>
    public static (long Start, long End) OverlayBounds(long start, long count) => (
        SubstringBounds(1, start - 1).End, Math.Max(IntegerBehavior.Of(SqlType.Integer).Checked(start + count).AsInt64 - 1, 0));

    private static void AddCase(FunctionCatalog catalog, string name, Func<string, Collation?, string> map) =>
        catalog.Add(name, [SqlType.Text], SqlType.Text, call => SqlValue.Text(map(call[0].AsText, call.TypeOf(0).Collation)));

    private static void AddMeasures(FunctionCatalog catalog)
    {
        var (text, integer) = (SqlType.Text, SqlType.Integer);
        foreach (var name in new[] { "length", "char_length", "character_length" })
        {
            catalog.Add(name, text, integer, a => SqlValue.Int64(CodePoints.Count(a.AsText)));
            catalog.Add(name, SqlType.Char, integer, a => SqlValue.Int64(CodePoints.Count(a.AsText.AsSpan().TrimEnd(' '))));
        }

        catalog.Add("octet_length", text, integer, a => SqlValue.Int64(Encoding.UTF8.GetByteCount(a.AsText)));
        catalog.Add("octet_length", SqlType.Char, integer, a => SqlValue.Int64(Encoding.UTF8.GetByteCount(a.AsText)));
        catalog.Add("bit_length", text, integer, a => SqlValue.Int64(8L * Encoding.UTF8.GetByteCount(a.AsText)));
        catalog.Add("ascii", text, integer, a => SqlValue.Int64(a.AsText.Length == 0 ? 0 : CodePoints.At(a.AsText, 0)));
        foreach (var (position, startsWith) in new[] { ("position", "^@"), ("strpos", "starts_with") })
        {
            catalog.Add(position, text, text, integer, (a, b) => SqlValue.Int64(
                TextSearch.IndexOf<char>(a.AsText, b.AsText) is >= 0 and var index ? CodePoints.Count(a.AsText.AsSpan(0, index)) + 1 : 0));
            catalog.Add(startsWith, text, text, SqlType.Boolean, (a, b) =>
                SqlValue.Boolean(a.AsText.StartsWith(b.AsText, StringComparison.Ordinal)));
        }
    }

    private static void AddParts(FunctionCatalog catalog)
    {
        var (text, integer) = (SqlType.Text, SqlType.Integer);
        foreach (var name in new[] { "substring", "substr" })
        {
            catalog.Add(name, text, integer, text, (a, b) => SqlValue.Text(After(a.AsText, b.AsInt64 - 1)));
            catalog.Add(name, text, integer, integer, text, (a, b, c) =>
            {
                var (start, end) = SubstringBounds(b.AsInt64, c.AsInt64);
                return SqlValue.Text(a.AsText[CodePoints.Skip(a.AsText, start)..CodePoints.Skip(a.AsText, end)]);
            });
        }

        catalog.Add("left", text, integer, text, (a, b) =>
            SqlValue.Text(First(a.AsText, b.AsInt64 >= 0 ? b.AsInt64 : CodePoints.Count(a.AsText) + b.AsInt64)));
        catalog.Add("right", text, integer, text, (a, b) =>
            SqlValue.Text(After(a.AsText, b.AsInt64 >= 0 ? CodePoints.Count(a.AsText) - b.AsInt64 : -b.AsInt64)));
        catalog.Add("split_part", text, text, integer, text, (a, b, c) => SqlValue.Text(SplitPart(a.AsText, b.AsText, c.AsInt64)));
        catalog.Add("overlay", [text, text, integer], text, Overlay);
        catalog.Add("overlay", [text, text, integer, integer], text, Overlay);
    }

    private static void AddConcatenations(FunctionCatalog catalog)
    {
        var text = SqlType.Text;
        catalog.Add("||", text, text, text, (a, b) => Concatenate(a.AsText, b.AsText));
        catalog.Add("||", [text, SqlType.AnyNonArray], text, call => Concatenate(call[0].AsText, CastToText(call, 1)));
        catalog.Add("||", [SqlType.AnyNonArray, text], text, call => Concatenate(CastToText(call, 0), call[1].AsText));
        const FunctionTraits Traits = FunctionTraits.AcceptsNulls | FunctionTraits.Variadic;
        catalog.Add("concat", [SqlType.Any], text, call => Join("", call, first: 0), Traits);
        catalog.Add(
            "concat_ws", [text, SqlType.Any], text, call => call[0].IsNull ? default : Join(call[0].AsText, call, first: 1), Traits);
    }

    private static string First(string text, long count) => text[..CodePoints.Skip(text, count)];

    private static string After(string text, long count) => text[CodePoints.Skip(text, count)..];

    private static string CastToText(Invocation call, int index) =>
        (Conversions.Create(call.TypeOf(index), SqlType.Text, truncates: false)?.Invoke(call[index], call.Context) ?? call[index]).AsText;

    private static SqlValue Concatenate(string left, string right)
    {
        ValueLimits.CheckLength((long)left.Length + right.Length);
        return SqlValue.Text(left + right);
    }

    private static SqlValue Join(string separator, Invocation call, int first)
    {
        var (result, pending) = (new StringBuilder(), "");
        for (var i = first; i < call.Count; i++)
        {
            if (!call[i].IsNull)
            {
                result.AppendBounded(pending).AppendBounded(call.TypeOf(i).Format(call[i], call.Context));
                pending = separator;
            }
        }

        return SqlValue.Text(result.ToString());
    }

    private static SqlValue Overlay(Invocation call)
    {
        var (text, placed) = (call[0].AsText, call[1].AsText);
        var (start, end) = OverlayBounds(call[2].AsInt64, call.Count > 3 ? call[3].AsInt64 : CodePoints.Count(placed));
        return Concatenate(First(text, start) + placed, After(text, end));
    }

    private static string SplitPart(string text, string separator, long position)
    {
        SqlException.ThrowIf(position == 0, SqlStates.InvalidParameterValue, "field position must not be zero");
        var parts = separator.Length == 0 ? [Range.All] : TextSearch.Split(text, separator);
        return text[parts.ElementAtOrDefault((int)(position > 0 ? position - 1 : parts.Count() + position))];
    }

    private static string Replace(string text, string sought, string replacement)
    {
        if (sought.Length == 0)
        {
            return text;
        }

        var (result, pending) = (new StringBuilder(), "");
        foreach (var part in TextSearch.Split(text, sought))
        {
            result.AppendBounded(pending).AppendBounded(text.AsSpan(part));
            pending = replacement;
        }

        return result.ToString();
    }

    /// <summary>Repeats the text until the result has so many UTF-16 units.</summary>
    private static string Repeat(string text, long length) => string.Create(ValueLimits.CheckLength(length), text, (result, part) =>
    {
        part.AsSpan(0, Math.Min(part.Length, result.Length)).CopyTo(result);
        for (var filled = part.Length; filled < result.Length; filled *= 2)
        {
            result[..Math.Min(filled, result.Length - filled)].CopyTo(result[filled..]);
        }
    });

    private static string Pad(string text, long length, string fill, bool atStart)
    {
        var (missing, fillCount) = (length - CodePoints.Count(text), CodePoints.Count(fill));
        if (missing <= 0 || fillCount == 0)
        {
            return First(text, length);
        }

        var padding = Repeat(fill, (missing / fillCount * fill.Length) + CodePoints.Skip(fill, missing % fillCount));
        return (atStart ? Concatenate(padding, text) : Concatenate(text, padding)).AsText;
    }

    private static string Trim(string text, string characters, bool atStart, bool atEnd)
    {
        var set = characters.Length == 1 ? null : characters.EnumerateRunes().ToHashSet();
        var rest = text.AsSpan();
        while (atStart && !rest.IsEmpty && Rune.DecodeFromUtf16(rest, out var first, out var width) is var _ && Matches(first))
        {
            rest = rest[width..];
        }

        while (atEnd && !rest.IsEmpty && Rune.DecodeLastFromUtf16(rest, out var last, out var width) is var _ && Matches(last))
        {
            rest = rest[..^width];
        }

        return rest.Length == text.Length ? text : rest.ToString();

        bool Matches(Rune rune) => set?.Contains(rune) ?? rune.Value == characters[0];
    }

    private static string Translate(string text, string from, string to)
    {
        var (replacements, targets) = (new Dictionary<Rune, string>(), to.EnumerateRunes());
        foreach (var rune in from.EnumerateRunes())
        {
            replacements.TryAdd(rune, targets.MoveNext() ? targets.Current.ToString() : "");
        }

        var result = new StringBuilder();
        Span<char> units = stackalloc char[2];
        foreach (var rune in text.EnumerateRunes())
        {
            result.AppendBounded(replacements.TryGetValue(rune, out var other) ? other.AsSpan() : units[..rune.EncodeToUtf16(units)]);
        }

        return result.ToString();
    }

    private static string Capitalize(string text)
    {
        var (upper, result, isInWord) = (CodePoints.ToUpper(text), CodePoints.ToLowerWithDottedI(text).ToCharArray(), false);
        for (var i = 0; i < text.Length; i += CodePoints.WidthAt(text, i))
        {
            if (!isInWord)
            {
                upper.CopyTo(i, result, i, CodePoints.WidthAt(text, i));
            }

            isInWord = char.IsLetterOrDigit(text, i);
        }

        return new(result);
    }

    private static string Reverse(string text) => string.Create(text.Length, text, (result, source) =>
    {
        for (int i = 0, width; i < source.Length; i += width)
        {
            width = CodePoints.WidthAt(source, i);
            source.AsSpan(i, width).CopyTo(result[^(i + width)..]);
        }
    });

    private static string Character(long code) => code switch
    {
        < 0 => throw new SqlException(SqlStates.InvalidParameterValue, "character number must be positive"),
        > 0 when Rune.IsValid((int)code) => char.ConvertFromUtf32((int)code),
        _ => throw new SqlException(SqlStates.LimitExceeded, $"requested character not valid for encoding: {code}"),
    };
}

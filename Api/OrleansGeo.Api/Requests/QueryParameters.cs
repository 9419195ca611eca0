using System.Diagnostics.CodeAnalysis;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Requests;

/// <summary>The query parameters of a request. Parameters that are unknown, repeated or without a value are errors.</summary>
internal sealed class QueryParameters
{
    /// <summary>The parameter that every request accepts, without a value: its response is indented.</summary>
    public const string Pretty = "pretty";

    /// <summary>The parameters whose value must be true or false.</summary>
    public static readonly string[] Flags = ["all", "before", "cascade", "empty", "force"];

    private static readonly QueryParameters s_empty = new();
    private readonly Dictionary<string, string> _values = [];

    /// <summary>The value of a parameter; null if it is missing.</summary>
    public string? this[string name] => _values.GetValueOrDefault(name);

    /// <summary>Returns whether one of the <see cref="Flags"/> is true.</summary>
    public bool IsTrue(string flag) => this[flag] == "true";

    /// <summary>Returns whether a query has the parameter <see cref="Pretty"/>.</summary>
    public static bool IsPretty(ReadOnlySpan<char> query)
    {
        foreach (var range in query.TrimStart('?').Split('&'))
        {
            if (query.TrimStart('?')[range].SequenceEqual(Pretty))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Parses the query.</summary>
    public static bool TryRead(
        string? query, ImmutableArray<string> expected, [NotNullWhen(true)] out QueryParameters? parameters,
        [NotNullWhen(false)] out GeoError? error)
    {
        parameters = s_empty;
        error = null;
        if (query is null or "" or "?")
        {
            return true;
        }

        parameters = new();
        foreach (var range in query.AsSpan(1).Split('&'))
        {
            var part = query.AsSpan(1)[range];
            if (!part.IsEmpty && !part.SequenceEqual(Pretty) && (error = parameters.Add(part, expected)) is not null)
            {
                parameters = null;
                return false;
            }
        }

        return true;
    }

    private GeoError? Add(ReadOnlySpan<char> part, ImmutableArray<string> expected)
    {
        var equals = part.IndexOf('=');
        var rawName = equals < 0 ? part : part[..equals];
        if (!PercentText.TryDecode(rawName, plusIsSpace: true, out var name) || !expected.Contains(name, StringComparer.Ordinal))
        {
            var known = expected.IsEmpty ? "this request accepts none" : $"this request accepts {string.Join(", ", expected)}";
            var shown = name.Length == 0 ? rawName.ToString() : name;
            return Refusal.Malformed(shown, "unknown-parameter", $"The query parameter '{shown}' is unknown: {known}.");
        }

        if (this[name] is not null)
        {
            return Refusal.Malformed(name, "repeated-parameter", $"The query parameter '{name}' is given twice.");
        }

        if (equals < 0 || equals + 1 == part.Length)
        {
            return Refusal.Malformed(
                name, "empty-parameter", $"The query parameter '{name}' has no value; leave it out, or write '' for an empty string.");
        }

        if (!PercentText.TryDecode(part[(equals + 1)..], plusIsSpace: true, out var value))
        {
            return Refusal.Malformed(name, "bad-escape", $"The query parameter '{name}' is not percent-encoded UTF-8.");
        }

        if (value is not ("true" or "false") && Flags.Contains(name))
        {
            return Refusal.Malformed(name, "bad-parameter", $"'{name}' must be true or false, not {DatumText.Quote(value)}.");
        }

        _values.Add(name, value);
        return null;
    }
}

using OrleansGeo.Api.Access;
using OrleansGeo.Api.Requests;

namespace OrleansGeo.Tests.Api;

/// <summary>Parses slightly modified texts of requests and API key files. See <see cref="ParserProperty"/>.</summary>
public sealed class RequestParserTests
{
    private static readonly ImmutableArray<string> s_names = ["prefix", "where", "limit"];

    [Fact]
    public void Mutated_queries_are_rejected_or_parsed() => ParserProperty.Holds(
        "query",
        prng => $"?prefix=a{Uri.EscapeDataString(Word(prng))}&limit={prng.Below(100)}&where=a%3D'{prng.Below(9)}'",
        text => !QueryParameters.TryRead(text, s_names, out var query, out var error) ? throw new RefusedException(error.Detail)
            : "?" + string.Join(
                '&', s_names.Where(name => query[name] is not null).Select(name => $"{name}={Uri.EscapeDataString(query[name]!)}")));

    [Fact]
    public void Mutated_literals_are_rejected_or_parsed() => ParserProperty.Holds(
        "literals",
        prng => $"'{Word(prng)}',{prng.Below(9)}, b%2Cc ,'it''s'",
        text =>
        {
            var scanner = new LiteralScanner(text);
            var literals = new List<string>();
            while (!scanner.IsAtEnd)
            {
                literals.Add(scanner.TryTakeLiteral(out var literal)
                    ? $"'{literal.Replace("'", "''", StringComparison.Ordinal)}'"
                    : throw new RefusedException("no literal"));
            }

            return string.Join(',', literals);
        });

    [Fact]
    public void Mutated_consistency_headers_are_rejected_or_parsed()
    {
        string[] valid =
        [
            "strong", "bounded;max-ms=5000", "exact;ms=7;local-only", "at;ts=2026-01-01T00:00:00Z", $"at;ts={HlcTimestamp.FromMillis(5)}",
        ];
        ParserProperty.Holds(
            "consistency",
            prng => valid[prng.Below(valid.Length)],
            text => ConsistencyHeader.TryParse(text, out var bound) ? Text(bound) : throw new RefusedException("no bound"));

        static string Text(ReadBound bound) => bound switch
        {
            ReadBound.Bounded(var ms, var local) => $"bounded;max-ms={ms}{(local ? ";local-only" : "")}",
            ReadBound.Exact(var ms, var local) => $"exact;ms={ms}{(local ? ";local-only" : "")}",
            ReadBound.At(var at, var local) => $"at;ts={at}{(local ? ";local-only" : "")}",
            _ => "strong",
        };
    }

    [Fact]
    public void Mutated_entity_tags_are_rejected_or_parsed() => ParserProperty.Holds(
        "entity tags",
        prng => $"{EntityTags.Of(new(prng.NextUInt64()))}, {EntityTags.Of(new(prng.NextUInt64()))}",
        text => !EntityTags.TryParse(text, strong: true, out var any, out var versions) ? throw new RefusedException("no entity tags")
            : any ? "*"
            : string.Join(", ", versions.Select(EntityTags.Of)));

    [Fact]
    public void Mutated_grants_and_API_keys_are_rejected_or_parsed()
    {
        ParserProperty.Holds(
            "grant",
            prng => prng.Chance(0.5) ? "write:*" : "read:geo",
            text => Grant.TryParse(text, out var grant) ? grant.ToString() : throw new RefusedException("no grant"));
        ParserProperty.Holds(
            "API keys",
            prng => $"# keys\na{prng.Below(9)} sha256:{Convert.ToBase64String(new byte[32])} read:*,observe\n",
            text => ApiKeyRing.Parse(text, out var wrong) is { } ring ? ring.Fingerprint : throw new RefusedException(wrong ?? ""));
    }

    private static string Word(Prng prng) => string.Concat(Enumerable.Range(0, prng.Below(9)).Select(_ => "aé%& +'\U0001F600"[..1]));
}

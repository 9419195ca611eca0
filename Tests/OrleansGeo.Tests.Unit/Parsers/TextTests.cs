using System.Text.Json;
using OrleansGeo.Localities;
using OrleansGeo.Tests.Unit.Network;
using OrleansGeo.Tests.Unit.Primitives;

namespace OrleansGeo.Tests.Unit.Parsers;

/// <summary>
/// Tests changed text of numbers, times and other values, and changed tokens of clients. See <see cref="ParserProperty"/>.
/// </summary>
public sealed class TextTests
{
    private static readonly byte[] s_secret = new byte[32];

    public static TheoryData<DatumType> Types => [.. DatumSource.Types];

    [Theory]
    [MemberData(nameof(Types))]
    public void Changed_text_of_a_value_is_rejected_or_parsed(DatumType type) => ParserProperty.Holds(
        $"text of a {type}",
        prng => DatumText.Format(new DatumSource(prng.NextUInt64()).Next(type)),
        text => !DatumText.TryParse(type, text, out var value, out var why) ? throw new RefusedException(why)
            : value.IsNull ? "null"
            : DatumText.Format(value));

    [Theory]
    [MemberData(nameof(Types))]
    public void Changed_JSON_of_a_value_is_rejected_or_parsed(DatumType type) => ParserProperty.Holds(
        $"JSON of a {type}",
        prng => Json(new DatumSource(prng.NextUInt64()).Next(type)),
        text =>
        {
            JsonDocument document;
            try
            {
                document = JsonDocument.Parse(text);
            }
            catch (Exception noJson) when (noJson is JsonException or ArgumentException)
            {
                throw new RefusedException(noJson.Message);
            }

            using (document)
            {
                return DatumJson.TryRead(type, document.RootElement, out var value, out var why)
                    ? Json(value)
                    : throw new RefusedException(why);
            }
        });

    [Fact]
    public void Changed_text_of_a_timestamp_is_rejected_or_parsed() => ParserProperty.Holds(
        "HLC timestamp",
        prng => new HlcTimestamp(prng.NextUInt64()).ToString(),
        text => HlcTimestamp.TryParse(text, out var timestamp) ? timestamp.ToString() : throw new RefusedException("no timestamp"));

    [Fact]
    public void A_changed_token_is_rejected()
    {
        var page = new PageToken(7, 2, [1, 2, 3], new(9), new(new([1]), new([2])));
        ParserProperty.Holds(
            "page token",
            _ => page.Seal(s_secret),
            text => PageToken.TryOpen(s_secret, text) is { } token ? token.Seal(s_secret) : throw new RefusedException("no page token"));
        ParserProperty.Holds(
            "cursor of a change feed",
            prng => new ChangeCursor(prng.NextUInt64(), new(3), new(9), 7, new(new([1, 2]), new(5))).Format(new()),
            text => ChangeCursor.Parse(text) is { } cursor ? cursor.Format(new()) : throw new RefusedException("no cursor"));
        ParserProperty.Holds(
            "session token",
            prng => SessionToken.Seal(s_secret, new(prng.NextUInt64())),
            text => SessionToken.TryOpen(s_secret, text, out var seen)
                ? SessionToken.Seal(s_secret, seen)
                : throw new RefusedException("no session token"));
    }

    [Fact]
    public void A_token_with_a_changed_body_is_rejected_or_decoded() => ParserProperty.Holds(
        "body of a page token",
        prng => Body(((PageToken)AnyValue.Make(typeof(PageToken), prng)).Seal(s_secret)),
        body => PageToken.TryOpen(s_secret, SignedTokens.Seal(s_secret, body)) is { } token
            ? Body(token.Seal(s_secret))
            : throw new RefusedException("no page token"));

    private static byte[] Body(string token) =>
        SignedTokens.TryOpen(s_secret, token, out var body) ? body : throw new RefusedException("no token");

    private static string Json(Datum value)
    {
        using var stream = new MemoryStream();
        using (var writer = new Utf8JsonWriter(stream))
        {
            DatumJson.Write(writer, value);
        }

        return System.Text.Encoding.UTF8.GetString(stream.ToArray());
    }
}

using Microsoft.Net.Http.Headers;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Requests;

/// <summary>Parses <c>If-Match</c> and <c>If-None-Match</c> (RFC 9110 §13.1). The entity tag of a row is its version in quotes.</summary>
internal static class EntityTags
{
    /// <summary>Returns the entity tag of a version.</summary>
    public static string Of(HlcTimestamp version) => $"\"{version}\"";

    /// <summary>Parses a version, with or without the quotes of its entity tag.</summary>
    public static bool TryParseVersion(string text, out HlcTimestamp version) =>
        HlcTimestamp.TryParse(text is ['"', .. var tag, '"'] ? tag : text, out version);

    /// <summary>Parses one of the headers: <c>*</c>, a list, or a version without quotes. Returns false if it is malformed.</summary>
    /// <param name="text">The header's value. Several header lines are joined by commas.</param>
    /// <param name="strong">True for If-Match, which a weak tag never matches.</param>
    /// <param name="any">True for <c>*</c>.</param>
    /// <param name="versions">
    /// The versions in the list. A tag that cannot be the version of a row is replaced by <see cref="HlcTimestamp.Zero"/>, which equals no
    /// version. If it were left out, "one of these tags" could become "no condition".
    /// </param>
    public static bool TryParse(string text, bool strong, out bool any, out ImmutableArray<HlcTimestamp> versions)
    {
        if (TryParseVersion(text, out var version))
        {
            (any, versions) = (false, [version]);
            return true;
        }

        versions = [];
        any = EntityTagHeaderValue.TryParseStrictList([text], out var tags) && tags is [{ Tag.Value: "*" }];
        if (any)
        {
            return true;
        }

        if (tags is not { Count: > 0 } || tags.Any(static tag => tag.Tag == "*"))
        {
            return false;
        }

        versions = [.. tags.Select(tag => tag.IsWeak && strong ? HlcTimestamp.Zero : VersionOf(tag))];
        return true;
    }

    private static HlcTimestamp VersionOf(EntityTagHeaderValue tag) =>
        HlcTimestamp.TryParse(tag.Tag.AsSpan()[1..^1], out var version) ? version : HlcTimestamp.Zero;
}

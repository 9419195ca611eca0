namespace OrleansGeo.Schema.Erasure;

/// <summary>The time from the insert of a row to its deletion. A key can have several, one after the other.</summary>
/// <param name="Start">Its oldest stored version.</param>
/// <param name="End">Its deletion; the maximum if the row exists.</param>
/// <param name="Last">Its last value.</param>
internal sealed record RowLife(HlcTimestamp Start, HlcTimestamp End, FoundValue Last)
{
    public bool HasEnded => End != HlcTimestamp.Max;

    /// <summary>Returns the lives of a key, oldest first, given its versions in all partitions. A move does not end a life.</summary>
    public static List<RowLife> Of(List<FoundValue> versions)
    {
        var lives = new List<RowLife>();
        foreach (var version in versions.OrderBy(static one => one.Version).ThenBy(static one => one.Value is null))
        {
            var open = lives is [.., { HasEnded: false } last] ? last : null;
            if (open is null && version.Value is not null)
            {
                lives.Add(new(version.Version, HlcTimestamp.Max, version));
            }
            else if (open is not null && (version.Value is not null || version.Key == open.Last.Key))
            {
                lives[^1] = version.Value is null ? open with { End = version.Version } : open with { Last = version };
            }
        }

        return lives;
    }
}

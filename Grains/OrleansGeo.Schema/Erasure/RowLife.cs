namespace OrleansGeo.Schema.Erasure;

/// <summary>One stored version of a row, with the key of its parent instead of its value.</summary>
/// <param name="Place">Its stored key.</param>
/// <param name="At">Its timestamp.</param>
/// <param name="IsDeletion">True if it has no value.</param>
/// <param name="Parent">The encoded key of the parent that its value names, or null.</param>
internal readonly record struct StoredVersion(Key Place, HlcTimestamp At, bool IsDeletion, Key? Parent);

/// <summary>The time between two timestamps.</summary>
internal readonly record struct Period(HlcTimestamp From, HlcTimestamp To)
{
    public static Period Always { get; } = new(HlcTimestamp.Zero, HlcTimestamp.Max);

    public bool IsEmpty => From >= To;

    /// <summary>True if a version was written in it.</summary>
    public bool HasVersion(HlcTimestamp at) => From <= at && at < To;

    /// <summary>True if it has the last moment before the end of a life.</summary>
    public bool HasEnd(HlcTimestamp end) => From < end && end <= To;

    public Period Intersect(Period other) => new(HlcTimestamp.Later(From, other.From), To < other.To ? To : other.To);
}

/// <summary>The time from the insert of a row to its deletion. A key can have several, one after the other.</summary>
internal sealed class RowLife(StoredVersion first)
{
    /// <summary>The timestamp of its oldest stored version.</summary>
    public HlcTimestamp Start { get; } = first.At;

    /// <summary>Its deletion; the maximum if the row exists.</summary>
    public HlcTimestamp End { get; private set; } = HlcTimestamp.Max;

    /// <summary>Its last value.</summary>
    public StoredVersion Last { get; private set; } = first;

    /// <summary>Its first value, and each that names another parent than the value before.</summary>
    public List<StoredVersion> ParentChanges { get; } = [first];

    public bool HasEnded => End != HlcTimestamp.Max;

    /// <summary>Returns the lives of a key, oldest first, given its versions in all partitions. A move does not end a life.</summary>
    public static List<RowLife> Of(List<StoredVersion> versions)
    {
        var lives = new List<RowLife>();
        foreach (var version in versions.OrderBy(static one => one.At).ThenBy(static one => one.IsDeletion))
        {
            if (lives is [.., { HasEnded: false } open])
            {
                open.Add(version);
            }
            else if (!version.IsDeletion)
            {
                lives.Add(new(version));
            }
        }

        return lives;
    }

    private void Add(StoredVersion version)
    {
        if (version.IsDeletion)
        {
            End = version.Place == Last.Place ? version.At : End;
            return;
        }

        if (version.Parent != Last.Parent)
        {
            ParentChanges.Add(version);
        }

        Last = version;
    }
}

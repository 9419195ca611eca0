using OrleansGeo.Expressions;

namespace OrleansGeo.Localities;

/// <summary>The move of a row to the region of its parent. Pure.</summary>
/// <param name="Key">The key of the row.</param>
/// <param name="Region">The region of the parent.</param>
/// <param name="Cause">The position of the caller's write that has led to it.</param>
internal readonly record struct FollowerMove(ImmutableArray<Datum> Key, string Region, int Cause)
{
    /// <summary>The rows that a transaction reads and moves together.</summary>
    public const int RowsPerStep = 512;

    /// <summary>Returns a moved row with the stamp that keeps the <c>xmin</c> of its former value and version.</summary>
    public static byte[] KeepStamp(ReadOnlySpan<byte> after, byte[] before, HlcTimestamp version) =>
        RowStamp.Add(after, RowStamp.Find(before) is not 0 and var stamp ? stamp : RowVersion.Of(version));

    public RowWrite WriteTo(TableDescriptor table) =>
        new(WriteKind.Merge, Key, [new(RowLayout.Of(table).Regions!.Name, Datum.FromString(Region))], Precondition.None);

    /// <summary>Returns null, or the error that prevents the write.</summary>
    public GeoError? TryMap(TableDescriptor table, out StepWrite write)
    {
        var error = StepWrite.TryMap(table, WriteTo(table), id: [], Region, out write);
        write = error is null ? write with { Cause = Cause, FollowsParent = true } : write;
        return error;
    }
}

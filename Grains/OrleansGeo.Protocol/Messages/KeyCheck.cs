namespace OrleansGeo.Protocol;

/// <summary>A condition on a key that is checked at the moment of a write.</summary>
/// <param name="Key">The key.</param>
/// <param name="Precondition">The condition on the existence and version of the row.</param>
/// <param name="Row">A comparison that the row must satisfy; null for none.</param>
/// <param name="IsWanted">Whether the value found is part of the answer.</param>
internal sealed record KeyCheck(Key Key, Precondition Precondition, RowCheck? Row, bool IsWanted)
{
    /// <summary>Test builds only: a transaction assumes that what it has read is still valid later, without checking.</summary>
    internal const string BugNoRefresh = "transactions.no-refresh";

    /// <summary>Requires that the row still has the version that was read. A version of zero stands for no row.</summary>
    public static KeyCheck AsFound(Key key, HlcTimestamp version) =>
        new(key, version == HlcTimestamp.Zero ? Precondition.Absent : Precondition.VersionIs(version), null, false);
}

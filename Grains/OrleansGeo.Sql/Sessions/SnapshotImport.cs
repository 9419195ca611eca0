using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Sessions;

/// <summary>Checks SET TRANSACTION SNAPSHOT. A snapshot is a timestamp, so its block then reads as with AS OF SYSTEM TIME.</summary>
internal static class SnapshotImport
{
    private static readonly TimeSpan s_clockWaitMax = TimeSpan.FromSeconds(10);

    /// <summary>Returns when the clock of this node has reached the snapshot, which a node with a faster clock may have taken.</summary>
    /// <exception cref="SqlException">The block cannot use a snapshot, or the text is none.</exception>
    public static async Task AdmitAsync(GatewayServices core, RequestState scope, SessionState state, LiteralSyntax id)
    {
        if (!state.IsReadOnly || SessionSettings.IsReadCommitted(state.Changed))
        {
            throw SqlException.Unsupported("a snapshot, other than for a READ ONLY transaction with REPEATABLE READ or SERIALIZABLE,");
        }

        if (!HlcTimestamp.TryParse(id.Text, out var at))
        {
            throw new SqlException(SqlStates.InvalidParameterValue, $"invalid snapshot identifier: \"{ValueLimits.Excerpt(id.Text)}\"");
        }

        if (at > core.Host.Clock && at.WallMillis - core.Host.WallTime.WallMillis is var aheadMs
            && aheadMs <= s_clockWaitMax.TotalMilliseconds)
        {
            await core.PauseAsync(scope, TimeSpan.FromMilliseconds(aheadMs + 2));
        }
    }
}

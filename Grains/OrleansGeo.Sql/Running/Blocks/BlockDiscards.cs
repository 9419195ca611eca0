using OrleansGeo.Requests;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Sends the rollback of a block to its node until that answers. Otherwise one lost message would keep its rows locked until it has been
/// idle for too long.
/// </summary>
internal sealed class BlockDiscards(GatewayServices core)
{
    /// <summary>Test builds only: a rollback is sent once.</summary>
    public const string BugSendsOnce = "locks.rollback-is-sent-once";

    private const int RunningMax = 1_000;

    private static readonly TimeSpan s_attempt = TimeSpan.FromSeconds(1);

    private int _running;

    /// <summary>Begins to send a rollback in the background. Returns false if too many are on their way.</summary>
    public bool TryRepeat(NodeId node, StepSqlBlock discard)
    {
        var hasRoom = _running < RunningMax && !PlantedBug.Is(BugSendsOnce);
        if (hasRoom)
        {
            _ = RepeatAsync(node, discard);
        }

        return hasRoom;
    }

    private async Task RepeatAsync(NodeId node, StepSqlBlock discard)
    {
        _running++;
        var scope = core.Host.NewRequest(GeoLimits.IdleTimeoutMax);
        while (!scope.IsOver && !(core.Host.IsLive(node) && (await SendAsync(node, discard)).IsOk))
        {
            await core.PauseAsync(scope, s_attempt);
        }

        _running--;
    }

    private Task<GeoResult<SqlStepAnswer>> SendAsync(NodeId node, StepSqlBlock discard) => PeerStore.AskAsync(
        core, core.Host.NewRequest(s_attempt), node, peer => discard.CallAsync(peer, new(s_attempt), CancellationToken.None));
}

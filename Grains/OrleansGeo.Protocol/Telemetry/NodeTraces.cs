using System.Diagnostics;

namespace OrleansGeo.Protocol;

/// <summary>
/// Creates the trace spans of nodes: a request at the gateway, each attempt at a range, the work of the range's node, and the commit.
/// Without a listener no span is created, and finding that out is cheap.
/// <para>
/// A node processes many requests in one piece of work. So a span is never the ambient span of such a piece: it is passed on with its
/// request. It is ambient only in the asynchronous flow of a single request, so that the code called there finds it.
/// </para>
/// </summary>
internal static class NodeTraces
{
    // The start by the node's monotonic clock, in addition to the wall clock.
    private const string BeganAt = "began";

    private static readonly ActivitySource s_source = new(GeoDiagnostics.SourceName);

    /// <summary>The ambient span; null when there is no listener.</summary>
    internal static ActivityContext? Ambient => s_source.HasListeners() ? Activity.Current?.Context : null;

    /// <summary>Begins a span; null when no listener wants it. The ambient span does not change.</summary>
    internal static Activity? Begin(string name, ActivityKind kind, ActivityContext parent, IGatewayHost at)
    {
        if (!s_source.HasListeners())
        {
            return null;
        }

        var ambient = Activity.Current;
        var span = s_source.StartActivity(name, kind, parent, startTime: at.Time.GetUtcNow());
        Activity.Current = ambient;
        if (span is { IsAllDataRequested: true })
        {
            var self = at.Self;
            span.SetTag("orleansgeo.node", self.Name).SetTag("orleansgeo.region", self.Region).SetTag("orleansgeo.zone", self.Zone);
        }

        span?.SetCustomProperty(BeganAt, at.Time.GetTimestamp());
        return span;
    }

    /// <summary>Adds the id of a range to a span.</summary>
    internal static Activity? About(this Activity? span, RangeId range) => span?.SetTag("orleansgeo.range.id", range.Value);

    /// <summary>Ends a span with its outcome, and with its cost in round trips if that is known.</summary>
    internal static void End(this Activity? span, TimeProvider time, string outcome, bool isError, int? roundTrips = null)
    {
        if (span is null)
        {
            return;
        }

        span.SetTag("orleansgeo.outcome", outcome);
        if (roundTrips is { } paid)
        {
            span.SetTag("orleansgeo.wan.round_trips", paid);
        }

        if (isError)
        {
            span.SetTag("error.type", outcome).SetStatus(ActivityStatusCode.Error);
        }

        // Measured by the monotonic clock: after a jump of the wall clock, a span could end before it begins.
        var began = (long)span.GetCustomProperty(BeganAt)!;
        span.SetEndTime(span.StartTimeUtc + time.GetElapsedTime(began));
        var ambient = Activity.Current;
        span.Stop();
        Activity.Current = ambient;
    }

    /// <summary>Returns the name of an operation in spans.</summary>
    internal static string NameOf(RangeOperation operation) => operation.Unwrapped switch
    {
        RangeOperation.Get => "get",
        RangeOperation.Scan => "scan",
        RangeOperation.Write => "write",
        RangeOperation.Freshness => "freshness",
        RangeOperation.Split => "split",
        RangeOperation.TransferLeader => "transfer-leader",
        RangeOperation.Reconfigure => "reconfigure",
        RangeOperation.AwaitApplied => "await-applied",
        RangeOperation.Status => "status",
        RangeOperation.EstimateRows => "estimate-rows",
        RangeOperation.SampleRows or RangeOperation.OutdateSamples => "sample-rows",
        RangeOperation.Digest => "digest",
        RangeOperation.WriteIntents => "lay",
        RangeOperation.TransactionalGet => "look",
        RangeOperation.TransactionalScan => "scan",
        RangeOperation.LatestTimestamp or RangeOperation.LatestTimestamps => "latest-timestamp",
        RangeOperation.AskGateway => "ask-gateway",
        RangeOperation.LockRows => "lock-rows",
        RangeOperation.CheckLocks => "check-locks",
        RangeOperation.UnlockRows => "unlock-rows",
        RangeOperation.AdoptLocks => "adopt-locks",
        RangeOperation.OfferLock => "offer-lock",
        RangeOperation.CommitPipeline => "commit-pipeline",
        RangeOperation.ConfirmLeases => "confirm-leases",
        RangeOperation.FindLockOwners => "find-lock-owners",
        RangeOperation.FindTableUsers => "find-table-users",
        RangeOperation.TakeSequenceValues => "take-sequence-values",
        RangeOperation.ReturnSequenceValues => "return-sequence-values",
        RangeOperation.UseTemporaryTable => "use-temporary-table",
        RangeOperation.TakeAdvisoryLock => "take-advisory-lock",
        RangeOperation.ReleaseAdvisoryLocks => "release-advisory-locks",
        RangeOperation.CallAdvisorySession => "call-advisory-session",
        RangeOperation.Refresh => "refresh",
        RangeOperation.FindIntents or RangeOperation.CountIntents => "find-intents",
        RangeOperation.UpdateTransactionRecord or RangeOperation.CommitSpans => "conclude",
        RangeOperation.Finish or RangeOperation.ResolveIntents or RangeOperation.ResolveAnnounced => "finish",
        RangeOperation.AnnounceCommit => "announce-commit",
        RangeOperation.RefuseRequest => "refuse-request",
        RangeOperation.BackupWork => "backup-work",
        RangeOperation.Forward => "forward",
        RangeOperation.Fence => "fence",
        RangeOperation.ReadHistory => "read-history",
        RangeOperation.Erase => "erase",
        RangeOperation.Switch => "switch",
        RangeOperation.CheckErased => "check-erased",
        RangeOperation.Freeze => "freeze",
        RangeOperation.FindSurvivors => "find-survivors",
        RangeOperation.ReadLeftBehind => "read-left-behind",
        RangeOperation.ReportProgress => "report-progress",
        RangeOperation.AskProgress => "ask-progress",
        _ => "measured-rtts",
    };

    /// <summary>Returns the name of an outcome in spans, and whether it is an error.</summary>
    internal static (string Name, bool IsError) Of(RangeOutcome? outcome) => outcome switch
    {
        null => ("no_answer", true),
        RangeOutcome.AdvisoryAnswer answer => answer.Error is null ? ("ok", false) : ("refused", true),
        RangeOutcome.Claimed => ("claimed", false),
        RangeOutcome.RowsLocked => ("rows_locked", false),
        RangeOutcome.Refused => ("refused", false),
        RangeOutcome.RequestMismatch => ("request_mismatch", false),
        RangeOutcome.NotLeaseholder => ("not_leaseholder", false),
        RangeOutcome.Moved => ("moved", false),
        RangeOutcome.NoReplica => ("no_replica", false),
        RangeOutcome.TooFresh => ("too_fresh", false),
        RangeOutcome.TooOld => ("too_old", false),
        RangeOutcome.Outdated => ("outdated", false),
        RangeOutcome.Overloaded => ("overloaded", true),
        RangeOutcome.Expired => ("expired", true),
        RangeOutcome.TooHeavy => ("too_heavy", false),
        RangeOutcome.Unsuitable => ("unsuitable", false),
        _ => ("ok", false),
    };
}

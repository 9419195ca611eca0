using System.Runtime.InteropServices;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Running;

/// <summary>Measures the work of a request from the moment at which the meter was created. It allocates nothing.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly struct WorkMeter(GatewayServices core, RequestState scope)
{
    private readonly long _began = core.Host.Time.GetTimestamp();
    private readonly long _rowsRead = scope.Whole.Answers.RowsRead;
    private readonly int _retries = scope.Whole.Statistics.Retries;
    private readonly int _roundTrips = scope.Cost.RoundTrips;

    private double Ms => core.Host.Time.GetElapsedTime(_began).TotalMilliseconds;

    /// <summary>Returns the work of a statement, on the node that executes it. Its retries began before this attempt.</summary>
    public SqlWork WorkOf(PartRequest request) => WorkSince(request.RetriesBefore);

    /// <summary>Does the same for a statement that began after some retries of its request.</summary>
    public SqlWork WorkSince(int retriesBefore) =>
        new(Math.Max(1, (long)(Ms * 1_000)), scope.Whole.Answers.RowsRead - _rowsRead, scope.Whole.Statistics.Retries - retriesBefore);

    /// <summary>Counts the use of tables by statements that have succeeded, on the node that has executed them.</summary>
    /// <param name="request">The statements.</param>
    /// <param name="prepared">Their plans.</param>
    /// <param name="block">Their block; null if they are a whole transaction.</param>
    public void CountTables(PartRequest request, PreparedPart prepared, TransactionUse? block = null)
    {
        if (prepared is not { Bound: ReadBound.StrongRead, Plan.ReadsRows: true })
        {
            return;
        }

        var caller = request.Whole.Sql.GatewayRegion ?? core.Host.Self.Region;
        var (plan, roundTrips) = (prepared.Plan, RoundTripsFrom(caller));
        if (block is null)
        {
            plan.UsedTables.AddTo(core.TableUsage, request.Whole.Database, caller, roundTrips);
        }
        else
        {
            block.AddStep(caller, plan.UsedTables, roundTrips);
        }

        var beyondCommit = Math.Max(0, roundTrips - (block is null && plan.FirstWritten?.EffectiveGoal == SurvivalGoal.Region ? 1 : 0));
        plan.Parents.AddTo(core.TableUsage, core.View, caller, beyondCommit);
        if (request.Part.Inner is null)
        {
            scope.Whole.Tenant.AddTo(core.TableUsage, request.Whole.Database, caller, isFar: beyondCommit > 0);
        }
    }

    /// <summary>Does the same for a select by key that this node has answered without operators.</summary>
    public void CountLookup(string database, PartPlan plan)
    {
        var caller = core.Host.Self.Region;
        var roundTrips = RoundTripsFrom(caller);
        plan.UsedTables.AddTo(core.TableUsage, database, caller, roundTrips);
        plan.Parents.AddTo(core.TableUsage, core.View, caller, roundTrips);
    }

    /// <summary>Does the same for the commit of a block.</summary>
    public void CountCommit(TransactionUse block) => block.AddCommit(RoundTripsFrom(block.Region ?? core.Host.Self.Region));

    /// <summary>
    /// Counts statements that were executed together, on the called node. Each has its own time and an equal share of the round trips. The
    /// rest of the time goes to the statements that have not measured theirs, or else in equal shares to all.
    /// </summary>
    /// <param name="statistics">The figures of this node.</param>
    /// <param name="database">The database.</param>
    /// <param name="statements">The statements.</param>
    /// <param name="fingerprintOf">Returns null for a statement that is not counted, such as BEGIN.</param>
    /// <param name="results">The results of the first statements. The others have failed.</param>
    public void Count<T>(
        StatementStatistics statistics, string database, ReadOnlySpan<T> statements, Func<T, StatementFingerprint?> fingerprintOf,
        ReadOnlySpan<SqlResult> results)
    {
        if (StatementStatistics.IdOf(core.View, database) is not { } id)
        {
            return;
        }

        var (totalMs, counted, unmeasured) = (Ms, 0, 0);
        var (restMs, otherRetries) = (totalMs, scope.Whole.Statistics.Retries - _retries);
        for (var i = 0; i < statements.Length; i++)
        {
            var work = i < results.Length ? results[i].Work : default;
            if (fingerprintOf(statements[i]) is not null)
            {
                (counted, unmeasured) = (counted + 1, unmeasured + (work.Micros == 0 ? 1 : 0));
                (restMs, otherRetries) = (Math.Max(0, restMs - (work.Micros / 1e3)), Math.Max(0, otherRetries - work.Retries));
            }
        }

        for (var i = 0; i < statements.Length; i++)
        {
            if (fingerprintOf(statements[i]) is not { } fingerprint)
            {
                continue;
            }

            var (entry, result) = (statistics.EntryOf(id, database, fingerprint), i < results.Length ? results[i] : null);
            var work = result?.Work ?? default;
            var shareMs = unmeasured == 0 ? restMs / counted : 0;

            // A result that was recorded for a repetition has the time of its first execution.
            var ms = work.Micros == 0 ? restMs / unmeasured : Math.Min(totalMs, (work.Micros / 1e3) + shareMs);
            entry.Add(result, ms, (double)(scope.Cost.RoundTrips - _roundTrips) / counted, work.Retries + otherRetries);
            scope.Whole.Statistics.NoteStatement(entry.Name, ms);
        }
    }

    private int RoundTripsFrom(string caller) =>
        scope.Cost.RoundTrips - _roundTrips + (caller != core.Host.Self.Region && scope.Whole.Statistics.TryChargeArrival() ? 1 : 0);
}

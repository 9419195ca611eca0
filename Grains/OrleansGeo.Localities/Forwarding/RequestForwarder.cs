using OrleansGeo.Requests;
using OrleansGeo.Transactions;
using OrleansGeo.Wire;

namespace OrleansGeo.Localities;

/// <summary>
/// Sends a whole request to a node in the region of its rows, so that it crosses the wide-area network once. If that node fails or is
/// slow, this node executes the request too, and a late answer still counts.
/// <para>
/// <b>Exactly once.</b> Both nodes may execute a write, also at the same time. That is what happens when a client repeats a request with an
/// idempotency key through another node, so the same rules apply: the write has a name, and its first outcome is recorded under it. This
/// node names a write that has no key. Both nodes find the same record, because both use the same versions of the tables: the other node
/// checks them, and after an open attempt this node reports an unknown outcome instead of starting again with newer ones.
/// </para>
/// </summary>
internal sealed class RequestForwarder(GatewayServices core)
{
    /// <summary>Test builds only: a forwarded write without an answer counts as not executed.</summary>
    public const string BugNoAnswerIsNotExecuted = "forwarding.no-answer-is-not-executed";

    // The forwarded request and then its calls to ranges may each be as late as RequestName allows.
    private const long RetainMs = 2 * RequestName.UnnamedRetainMs;

    // This node waits for half of the remaining time, within these limits, before it executes the request too.
    private const double WaitMsMin = 1_000;
    private const double WaitMsMax = 10_000;

    // The other node ends this much before its answer must leave, so that its error arrives in time.
    private const double MarginMs = 20;

    /// <summary>Returns the name under which a write without an idempotency key is forwarded.</summary>
    public static RequestName NameOf(ImmutableArray<byte> randomId) => new(randomId, RowWrites.EmptyBodyHash, RetainMs);

    /// <summary>Returns the time that another node has for the rest of a request.</summary>
    public TimeSpan TimeoutFor(RequestState scope, NodeId node) =>
        scope.Remaining - TimeSpan.FromMicroseconds(core.RttMicros(node)) - TimeSpan.FromMilliseconds(MarginMs);

    /// <summary>Executes a read at its home, if it has one, or else here.</summary>
    public Task<GeoResult<T>> ReadAsync<T>(
        RequestState scope, TableRequest<T> request, Func<TableDescriptor, RequestHome?> findHome, Func<Task<GeoResult<T>>> readHere)
        where T : class =>
        scope.ForwardedAs is null && core.View.FindTable(request.Table)?.Info is { } table && findHome(table) is { } home
            ? RunAsync(scope, home, request, RequestName.None, [new(request.Table, table)], _ => readHere())
            : readHere();

    /// <summary>Executes a request at its home, or else here.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="home">Where to send it.</param>
    /// <param name="request">The request.</param>
    /// <param name="name">The name of a write; none for a read.</param>
    /// <param name="tables">Its tables, as the attempt here would use them.</param>
    /// <param name="executeHere">Gets true if the other node may have executed the request. It must then use the name.</param>
    /// <param name="mayBeLarge">
    /// The request may write for many seconds. A second execution would fight the first for its rows, so it begins only near the deadline.
    /// </param>
    public async Task<GeoResult<T>> RunAsync<T>(
        RequestState scope, RequestHome home, StoreRequest<T> request, RequestName name,
        IReadOnlyList<KeyValuePair<TableRef, TableDescriptor>> tables, Func<bool, Task<GeoResult<T>>> executeHere, bool mayBeLarge = false)
        where T : class
    {
        var rtt = TimeSpan.FromMicroseconds(core.RttMicros(home.Node));
        var timeout = TimeoutFor(scope, home.Node);
        if (timeout <= TimeSpan.Zero || scope.IsOver || VersionsOf(tables) is not { } versions)
        {
            return await executeHere(false);
        }

        scope.Whole.SetSubject(tables[0].Value);
        var bytes = StoreWire.EncodeRequest(
            request, new(timeout) { Region = scope.Options.Region, Origin = scope.Whole.Origin, SignedIn = scope.Options.SignedIn });
        var call = scope.ForwardAsync(home.Node, home.Range, new([.. bytes], name, versions, scope.Whole.Session));
        var remainingMs = scope.Remaining.TotalMilliseconds;
        var wait = TimeSpan.FromMilliseconds(
            Math.Max(Math.Clamp(remainingMs / 2, WaitMsMin, WaitMsMax), mayBeLarge ? remainingMs - WaitMsMax : 0));
        ForwardEnd<T>? there = null;
        if (request.IsLong || await EndsWithinAsync(call, wait))
        {
            there = Read(scope, home, request, await call);
        }

        if (there is { Answer: { } answer, IsOpen: false }
            && (IsFinal(answer) || answer.Error!.Kind == GeoErrorKind.Overloaded || scope.Remaining < rtt))
        {
            return answer;
        }

        var isWrite = name.IsSome && !PlantedBug.Is(BugNoAnswerIsNotExecuted);
        var isOpenThere = isWrite && there?.IsOpen != false;
        var here = await executeHere(isOpenThere);
        if (IsFinal(here, isOpenThere))
        {
            return here;
        }

        var isOpenHere = RetryPolicy.IsUnknown(here.Error);
        there ??= Read(scope, home, request, await call);
        return there.Answer is { } late && IsFinal(late, isOpenHere) ? late
            : isWrite && there.IsOpen && !isOpenHere ? scope.Fail<T>(RequestState.UnknownOutcome)
            : here;
    }

    // True if another attempt would not help. While one is open, only a recorded outcome counts: other refusals do not stop that attempt.
    private static bool IsFinal<T>(GeoResult<T> result, bool isAnotherOpen = false)
        where T : class => isAnotherOpen ? RetryPolicy.Settles(result.Error)
        : result.Error is null or { Kind: < GeoErrorKind.Overloaded, Code: not RangeRequestSender.TableDropped };

    private async Task<bool> EndsWithinAsync(Task call, TimeSpan time)
    {
        try
        {
            await call.WaitAsync(time, core.Host.Time);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    private ForwardEnd<T> Read<T>(RequestState scope, RequestHome home, StoreRequest<T> request, CallResult call)
        where T : class
    {
        scope.Cost.AddHops(call.Path);
        if (call.Outcome is not RangeOutcome.Executed executed)
        {
            core.Router.Forget(home.Range, home.Node);
            return new(null, call is { Outcome: null, Failure: not (CallFailure.NotSent or CallFailure.TooLate) });
        }

        // Without this hint, requests would keep going to a node that the lease has left.
        if (executed.HomeLeaseholder.IsSome)
        {
            core.Router.NoteLeaseholder(home.Range, executed.HomeLeaseholder);
        }

        scope.AddTimestamp(executed.Seen);
        scope.Cost.SetServer(executed.ServedBy, executed.Leaseholder);
        var result = StoreWire.ReadAnswer([.. executed.Answer], request.Operation.ReadResult);
        scope.Cost.AddAnswer(result.Meta, core.View, executed.Path);
        var meta = scope.Meta(result.Meta.Consistency, result.Meta.ReadTimestamp, result.Meta.StalenessMs);
        return new(result with { Meta = meta }, result.Error?.Kind == GeoErrorKind.OutcomeUnknown);
    }

    // Null if the view has changed since the request found its tables.
    private ImmutableArray<ForwardedTable>? VersionsOf(IReadOnlyList<KeyValuePair<TableRef, TableDescriptor>> tables)
    {
        var versions = ImmutableArray.CreateBuilder<ForwardedTable>(tables.Count);
        foreach (var (name, table) in tables)
        {
            if (core.View.FindTable(name) is not { } record || !ReferenceEquals(record.Info, table))
            {
                return null;
            }

            versions.Add(new(name.Database, name.Table, record.Version));
        }

        return versions.MoveToImmutable();
    }

    /// <summary>How a forwarded request has ended.</summary>
    /// <param name="Answer">The answer of the other node; null if there is none, or if the node has declined.</param>
    /// <param name="IsOpen">It is not known whether the other node has executed the request, or will.</param>
    private sealed record ForwardEnd<T>(GeoResult<T>? Answer, bool IsOpen)
        where T : class;
}

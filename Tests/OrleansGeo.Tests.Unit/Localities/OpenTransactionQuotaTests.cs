using OrleansGeo.Localities;
using static OrleansGeo.Tests.Unit.Localities.GatewaySetup;

namespace OrleansGeo.Tests.Unit.Localities;

/// <summary>The limits of open transactions on a node, in total and for each caller.</summary>
public sealed class OpenTransactionQuotaTests
{
    private const int QuarterBytes = (1 << 20) / OpenTransactionQuota.CallerParts;

    private readonly FakeCluster _cluster = WithTable();

    [Fact]
    public void A_caller_above_its_memory_quota_is_rejected_while_others_continue()
    {
        var greedy = Begun("greedy");
        Assert.Null(Write(greedy, "a", QuarterBytes).Error);
        AssertLimited(Write(greedy, "b", 10).Error);
        AssertLimited(Begin("greedy").Error);

        var modest = Begun("modest");
        Assert.Null(Write(modest, "c", 10).Error);

        Assert.Null(Step(greedy, new TransactionStep.Rollback()).Error);
        Assert.Null(Write(Begun("greedy"), "d", 10).Error);
    }

    [Fact]
    public void A_caller_may_have_a_quarter_of_the_open_transactions()
    {
        var quota = new OpenTransactionQuota();
        quota.Add("greedy", (OpenTransactionQuota.OpenMax / OpenTransactionQuota.CallerParts) - 1, 0);
        Assert.Null(quota.Check("greedy", long.MaxValue));
        quota.Add("greedy", 1, 0);
        AssertLimited(quota.Check("greedy", long.MaxValue));
        Assert.Null(quota.Check("modest", long.MaxValue));
        Assert.Null(quota.Check(null, long.MaxValue));
        quota.Add(null, OpenTransactionQuota.OpenMax, 0);
        Assert.Equal("overloaded", quota.Check("modest", long.MaxValue)?.Code);
    }

    [Fact]
    public void A_key_with_its_own_limit_may_have_fewer_open_transactions()
    {
        var first = BeginLimited("greedy", 1);
        Assert.True(first.IsOk, first.Error?.Detail);
        AssertLimited(BeginLimited("greedy", 1).Error);
        Assert.True(BeginLimited("modest", 1).IsOk);
        Assert.Null(Step(first.Value.Id, new TransactionStep.Rollback()).Error);
        Assert.True(BeginLimited("greedy", 1).IsOk);
    }

    [Fact]
    public void Ended_transactions_do_not_count_as_open()
    {
        // All transactions end at the same time, so none is removed yet.
        _cluster.OpenTransactionBytesMax = 1L << 30;
        for (var i = 0; i <= OpenTransactionQuota.OpenMax; i++)
        {
            Assert.Null(Step(Begun(null), new TransactionStep.Rollback()).Error);
        }

        Assert.Null(Begin(null).Error);
    }

    [Theory]
    [InlineData(100)]
    [InlineData(1_000)]
    public void Counted_bytes_match_the_allocated_memory(int keyChars)
    {
        const int Rows = 5_000;
        var transaction = new TransactionState(new(new(1), 1, []), "geo", new());
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < Rows; i++)
        {
            var stored = new byte[keyChars + 12];
            BitConverter.TryWriteBytes(stored, i);
            transaction.Reads.AddRow(new(stored), new("t", [Datum.FromString(new string('k', keyChars))], new(1)));
        }

        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        Assert.InRange(transaction.Bytes / (double)allocated, 0.75, 1.25);
    }

    private static void AssertLimited(GeoError? error)
    {
        Assert.Equal((GeoErrorKind.Overloaded, "caller-limit"), (error!.Kind, error.Code));
        Assert.Contains("greedy", error.Detail, StringComparison.Ordinal);
        Assert.True(error.RetryAfterMs > 0);
    }

    private GeoResult<TransactionBegun> Begin(string? caller) => BeginLimited(caller, null);

    private GeoResult<TransactionBegun> BeginLimited(string? caller, int? openMax) => _cluster.Run(store =>
        store.BeginTransactionAsync("app", new() { Caller = caller, CallerOpenMax = openMax }, RequestOptions.Default, default));

    private string Begun(string? caller)
    {
        var begun = Begin(caller);
        Assert.True(begun.IsOk, begun.Error?.Detail);
        return begun.Value.Id;
    }

    private GeoResult<TransactionAnswer> Write(string id, string key, int bytes) => Step(id, new TransactionStep.Write(
        [new("items", Put(key, 1) with { Values = [new("doc", Datum.FromJson($"\"{new string('x', bytes)}\""))] })]));

    private GeoResult<TransactionAnswer> Step(string id, TransactionStep step) => _cluster.Run(store =>
        store.StepTransactionAsync("app", id, step, RequestOptions.Default, default));
}

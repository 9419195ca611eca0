using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Transactions;
using static OrleansGeo.Tests.Unit.Ranges.ScriptedRange;

namespace OrleansGeo.Tests.Unit.Ranges;

/// <summary>The intents of a large transaction become versions in several entries, of which a new leader may have only the first.</summary>
public sealed class ResolutionPartsTests : IDisposable
{
    private readonly ScriptedRange _range = new();
    private readonly TransactionRecord _staged;

    public ResolutionPartsTests()
    {
        var tag = _range.Transaction(1);
        _staged = new(tag, TransactionStatus.Staging, tag.Priority, [KeyOf("a"), KeyOf("b"), KeyOf("c")], RequestName.None);
        _range.Data.Records.Put(_staged);
        foreach (var key in _staged.Keys)
        {
            _range.Data.Intents.Put(new(key, tag, tag.Priority, new byte[200_000]), _range.Clock.Mono());
        }
    }

    [Fact]
    public void The_record_is_committed_first_and_removed_last() =>
        Assert.Equal(["a, record Committed", "b", "c, record removed"], Commit());

    [Fact]
    public void A_repeated_commit_resolves_the_parts_that_are_left()
    {
        _range.Data.Records.Put(_staged with { Status = TransactionStatus.Committed });
        _range.Data.Intents.TryRemove(KeyOf("a"), _staged.Tag.Id, out _);
        Assert.Equal(["b", "c"], Commit());
    }

    [Fact]
    public void Many_small_intents_are_divided_too()
    {
        foreach (var key in _staged.Keys.Concat(Enumerable.Range(3, 2 * ResolutionParts.PartKeys).Select(static n => KeyOf($"d{n}"))))
        {
            _range.Data.Intents.Put(new(key, _staged.Tag, _staged.Timestamp, [1]), _range.Clock.Mono());
        }

        Assert.Equal([ResolutionParts.PartKeys + 1, ResolutionParts.PartKeys, 4], Commit().Select(static part => part.Split(", ").Length));
    }

    public void Dispose() => _range.Dispose();

    private string[] Commit()
    {
        var commit = new RangeOperation.UpdateTransactionRecord(
            _staged.Tag, TransactionVerdict.Commit, _staged.Timestamp, _staged.Keys, RequestName.None);
        var step = Assert.IsType<NextStep.Propose>(new Evaluators(_range, _range, _range.Data, _range.Clock)
            .Evaluate(new PendingDecision(_range.Caller(1), new RangeOperation.Finish([commit], [], []))));
        return
        [
            .. step.Further.Prepend(step.Command).Select(static entry => new TransactCommand().Decode(entry)).Select(static command =>
                string.Join(", ", command.Resolutions.Select(static one => $"{(char)one.Key.Span[0]}")
                    .Concat(command.Records.Select(static one => $"record {one.Record?.Status.ToString() ?? "removed"}")))),
        ];
    }
}

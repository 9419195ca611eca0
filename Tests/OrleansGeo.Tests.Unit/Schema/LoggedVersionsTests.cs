using OrleansGeo.Consensus;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Unit.Schema;

/// <summary>The writes that can be found in a replica that keeps only the log.</summary>
public sealed class LoggedVersionsTests
{
    private static readonly TransactionTag s_tag = new(new(1, 2), new([1]), new(5), new(3));
    private readonly LoggedVersions _versions = new(new LogIndex(1));
    private long _index;

    [Fact]
    public void Writes_after_the_first_entry_are_found_with_their_values()
    {
        Write(10, 1, [7]);
        Write(20, 1, [8]);
        Write(30, 2, null);
        Assert.Equal([(1, 20, "8"), (2, 30, "gone")], Found());
    }

    [Fact]
    public void Values_of_committed_and_undecided_transactions_are_found()
    {
        Transact(IntentOf(1, 10, 7), IntentOf(2, 10, 8), IntentOf(3, 10, 9));
        Transact(IntentOf(4, 11, 10), IntentOf(5, 11, 11));
        Transact(new Resolution(new([1]), s_tag.Id, new(20)), new Resolution(new([2]), s_tag.Id, null));
        Transact(new Resolution(new([1]), s_tag.Id, new(20)), new Resolution(new([4]), s_tag.Id, null));

        // An intent that is undecided in the old range is undecided in the new one too.
        Assert.Equal([(1, 20, "7"), (5, 11, "11")], Found());
    }

    [Fact]
    public void A_value_written_before_the_log_begins_is_reported_as_missing()
    {
        Transact();
        Transact(new Resolution(new([1]), s_tag.Id, new(20)));
        Transact(
            new Intent(new([2]), s_tag, new(10), null, IsSharedLock: true), new Intent(new([3]), s_tag, new(10), null, IsSharedLock: true));
        Transact(new Resolution(new([2]), s_tag.Id, new(20)));
        Assert.Equal([(1, 20, "missing")], Found());
    }

    [Fact]
    public void The_removal_of_a_receipt_is_no_write()
    {
        var resolution = new Resolution(new([1]), s_tag.Id, new(20));
        Add(new TransactCommand { EarlyResolutions = [resolution], Intents = [IntentOf(2, 10, 8)] }.Encode(new()));
        Add(new TransactCommand { EarlyResolutions = [resolution with { Key = new([2]) }] }.Encode(new()));
        Transact(resolution, resolution with { Key = new([2]) });
        Assert.Equal([(2, 20, "8")], Found());
    }

    private static Intent IntentOf(byte key, ulong at, byte value) => new(new([key]), s_tag, new(at), [value]);

    private void Write(ulong at, byte key, byte[]? value)
    {
        var writer = new CodecWriter();
        RangeCommand.BeginWrite(writer, new(at), new(new([key]), [1], [2], new(3), [4]), 1);
        RangeCommand.AddOperation(writer, new([key]), value);
        Add(writer.ToArray());
    }

    private void Transact(params object[] changes) => Add(new TransactCommand
    {
        Intents = [.. changes.OfType<Intent>()],
        Resolutions = [.. changes.OfType<Resolution>()],
    }.Encode(new()));

    private void Add(byte[] payload) => _versions.Add(new(new(1), new(++_index), EntryKind.Command, payload));

    private (int Key, int At, string Value)[] Found() => [.. _versions.All().Select(static one =>
        ((int)one.Key.Span[0], (int)one.At.Value, one.Value is null ? "missing" : Text(MvccValue.Decode(one.At, one.Value))))];

    private static string Text(MvccValue value) => value.IsTombstone ? "gone" : $"{value.Bytes[0]}";
}

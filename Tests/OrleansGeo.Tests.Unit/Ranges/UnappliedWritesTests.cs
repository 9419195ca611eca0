using OrleansGeo.Consensus;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;

namespace OrleansGeo.Tests.Unit.Ranges;

public sealed class UnappliedWritesTests
{
    [Fact]
    public void Reads_wait_for_a_resolution_but_need_not_stay_below_it()
    {
        var (key, commit, unapplied) = (new Key([1]), HlcTimestamp.FromMillis(5), new UnappliedWrites());
        var command = new TransactCommand { Resolutions = [new(key, new(1, 1), commit)] };
        Assert.Equal(commit, unapplied.Append(new(new(1), new(7), EntryKind.Command, command.Encode(new()))));
        Assert.Equal(new LogIndex(7), unapplied.LastOn(key));
        Assert.Equal(HlcTimestamp.Max, unapplied.EarliestOn(KeySpan.Of(key)));
    }
}

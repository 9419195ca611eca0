using OrleansGeo.Demo.Watching;
using OrleansGeo.WebConsole;

namespace OrleansGeo.Tests.Api.Demo;

/// <summary>The demo reports only the outages that its load has measured.</summary>
public sealed class PulseRecordTests
{
    private readonly PulseRecord _record = new([new(PulseKind.Write, "east", "west")]);

    [Fact]
    public void Outage_counts_although_nobody_reads_it_until_it_has_ended()
    {
        Measure(acknowledgedBefore: 10, fault: 11, acknowledgedAfter: [13, 14]);
        Assert.Equal((3, false), OutageAt(15));
    }

    [Fact]
    public void Time_without_load_is_no_outage_and_keeps_the_measured_one()
    {
        Measure(acknowledgedBefore: 10, fault: 11, acknowledgedAfter: [13]);
        _record.Stop(At(14));
        Acknowledge(50);
        Assert.Empty(_record.Read(At(60)).Requests);
        Assert.Equal((3, false), OutageAt(60));

        _record.Start();
        Acknowledge(61);
        Assert.Equal((3, false), OutageAt(62));
        Assert.Equal((5, true), OutageAt(66));
    }

    [Fact]
    public void Next_fault_is_measured_anew()
    {
        Measure(acknowledgedBefore: 10, fault: 11, acknowledgedAfter: [15]);
        _record.Stop(At(15));
        Measure(acknowledgedBefore: 20, fault: 20, acknowledgedAfter: [21]);
        Assert.Equal((1, false), OutageAt(21));
    }

    [Fact]
    public void Fault_that_began_without_load_is_not_measured()
    {
        _record.BeginFault(At(1));
        _record.Start();
        Acknowledge(5);
        Assert.Empty(_record.Read(At(6)).Outages);
    }

    private static DateTimeOffset At(int seconds) => DateTimeOffset.UnixEpoch.AddSeconds(seconds);

    private void Measure(int acknowledgedBefore, int fault, int[] acknowledgedAfter)
    {
        _record.Start();
        Acknowledge(acknowledgedBefore);
        _record.BeginFault(At(fault));
        Array.ForEach(acknowledgedAfter, Acknowledge);
    }

    private void Acknowledge(int seconds) => _record.Add(new(PulseKind.Write, "east", "west", At(seconds), 0, true, []), hasNode: true);

    private (int Seconds, bool IsOpen) OutageAt(int seconds)
    {
        var outage = Assert.Single(_record.Read(At(seconds)).Outages);
        return ((int)outage.Longest.TotalSeconds, outage.IsOpen);
    }
}

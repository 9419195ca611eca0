using OrleansGeo.Consensus;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;

namespace OrleansGeo.Tests.Unit.Parsers;

/// <summary>The record of a recovery of system data, and the reports of survivors.</summary>
public sealed class SystemRecoveryFormatTests
{
    private static readonly SystemRecoveryRecord s_record = new(new(3), [new(2)], new(5), [new(new(1), "n", "r", "z", null)]);

    [Fact]
    public void The_record_keeps_its_stored_format() =>
        Assert.Equal("010601040a01090102016e0172017a00", Convert.ToHexStringLower(s_record.Encode()));

    [Fact]
    public void Changed_records_are_read_or_refused() => ParserProperty.Holds(
        "system recovery record", static _ => s_record.Encode(), static bytes => SystemRecoveryRecord.Decode(bytes).Encode());

    [Fact]
    public void Changed_reports_are_read_or_refused() => ParserProperty.Holds(
        "survivor report",
        static prng => new SurvivorReport(
            "c", new(2), "n2", (new(3), new(prng.Below(1_000))), Configuration.Of([new(1)], [new(2)]), s_record.Lost, new(2), new(7),
            [(4, 2)], prng.Chance(0.5) ? s_record : null).ToLine(),
        static line => SurvivorReport.Parse(line).ToLine());
}

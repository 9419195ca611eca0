using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Expiry.ExpiryStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Expiry;

/// <summary>Change feeds tell the removal of an expired row from a delete.</summary>
public sealed class ExpiryFeedTests
{
    [Theory]
    [InlineData("regional", "replaced Insert")]
    [InlineData("by-row", "replaced Expire had x, replaced Insert")]
    public void A_feed_reports_expired_rows_as_expired_and_not_as_initial(string locality, string replaced)
    {
        var story = new ExpiryStory(locality, isIndexed: false, AtUntil);
        story.WriteAll([Row("deleted", "x", story.NowMs + 60_000), Row("expired", "x", story.NowMs), Row("replaced", "x", story.NowMs)]);
        story.Host.RunFor(1_500);
        var (request, changes) = (new ChangeRequest(Table.Database, Table.Table, ChangeStart.Rows, WithBefore: true), new List<string>());
        ReadUntil("deleted Initial");
        Ok(story.Write(new(WriteKind.Delete, ScenarioHost.Key("deleted"), [], Precondition.None)));
        Ok(story.Write(Row("replaced", "y", null), 4));
        ReadUntil("expired Expire had x");
        Assert.Equal(
            $"deleted Initial, deleted Delete had x, expired Expire had x, {replaced}",
            string.Join(", ", changes.OrderBy(static change => change[0])));

        void ReadUntil(string wanted) => story.Host.RunUntil(
            () =>
            {
                var page = Ok(story.Host.Ask(7, store => store.ReadChangesAsync(request, Patient, default)));
                request = request with { Start = new ChangeStart.After(page.Cursor) };
                changes.AddRange(page.Changes.Select(static change =>
                    $"{change.Key[0].AsString()} {change.Kind}{(change.Before is { } row ? $" had {row["v"].AsString()}" : "")}"));
                return changes.Contains(wanted);
            },
            30_000, $"the feed has no '{wanted}'", () => $": {string.Join(", ", changes)}");
    }
}

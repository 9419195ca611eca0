namespace OrleansGeo.Patterns;

/// <summary>Active-active, where the newest version of a row replaces all concurrent ones. Their writers are not told.</summary>
internal sealed class LastWriterWins() : Pattern("last-writer-wins", "Active-active, last writer wins", ActiveServer.Machines)
{
    public override Server Start(Machine machine) => new NewestVersionServer(machine);

    private sealed class NewestVersionServer(Machine machine) : ActiveServer(machine)
    {
        protected override ImmutableArray<RowVersion> Resolve(ImmutableArray<RowVersion> concurrent)
        {
            RecordDiscarded(concurrent[..^1], concurrent[^1].Items);
            return [concurrent[^1]];
        }

        protected override ImmutableSortedSet<string> Merge(ImmutableArray<RowVersion> versions) => Rows.Of(versions[0].Items);
    }
}

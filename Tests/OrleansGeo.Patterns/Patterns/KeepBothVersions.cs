namespace OrleansGeo.Patterns;

/// <summary>
/// Active-active, where a server keeps all concurrent versions of a row, and the application merges them. It unites carts and the
/// increments of the counter. It cannot give one name to two users, so the later one loses a name that was acknowledged.
/// </summary>
internal sealed class KeepBothVersions() : Pattern("keep-both", "Active-active, both versions kept", ActiveServer.Machines)
{
    public override Server Start(Machine machine) => new AllVersionsServer(machine);

    private sealed class AllVersionsServer(Machine machine) : ActiveServer(machine)
    {
        protected override ImmutableArray<RowVersion> Resolve(ImmutableArray<RowVersion> concurrent) => concurrent;

        protected override ImmutableSortedSet<string> Merge(ImmutableArray<RowVersion> versions)
        {
            if (!Shop.IsName(versions[0].Key))
            {
                return Rows.Of(versions.SelectMany(static version => version.Items));
            }

            RecordDiscarded(versions, versions[0].Items);
            return Rows.Of(versions[0].Items);
        }
    }
}

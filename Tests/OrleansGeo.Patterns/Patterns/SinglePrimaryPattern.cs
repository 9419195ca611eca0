namespace OrleansGeo.Patterns;

/// <summary>A pattern with one primary. After a failover, a person moves the primary back to its first machine.</summary>
internal abstract class SinglePrimaryPattern(string name, string title, ImmutableArray<NodeId> machines) : Pattern(name, title, machines)
{
    public override void FailBack(Lab lab)
    {
        var primary = lab.Servers<LogServer>().Single(static server => server.IsPrimary);
        if (primary.Id != Primary)
        {
            lab.TakeStep($"fail back to {Primary}", primary, () => primary.HandOverAsync(Primary));
        }
    }
}

namespace OrleansGeo.Sql.Planning.Plans;

/// <summary>Tells which parts of a statement have the same rows each time they run.</summary>
internal sealed class Invariance(PlanNode root)
{
    private HashSet<int>? _varyingTables;

    public bool IsInvariant(PlanNode plan) => plan.FindOuterColumns().IsEmpty && ReadsFixedTables(plan);

    /// <summary>Tells if the plan reads no table that depends on an outer column or on a step of an enclosing recursion.</summary>
    public bool ReadsFixedTables(PlanNode plan)
    {
        var (tables, recursions) = (new HashSet<int>(), new HashSet<int>());
        foreach (var node in plan.Descendants())
        {
            switch (node)
            {
                case WithNode with:
                    tables.Add(with.Id);
                    break;
                case RecursiveUnionNode union:
                    recursions.Add(union.Id);
                    break;
                case CteScanNode scan when !tables.Contains(scan.Id) && VaryingTables().Contains(scan.Id):
                case WorkTableNode work when !recursions.Contains(work.Id):
                    return false;
            }
        }

        return true;
    }

    // Most statements have no common tables, so these are found only when they are needed.
    private HashSet<int> VaryingTables()
    {
        if (_varyingTables is null)
        {
            // Parents come first, and a definition reads only the tables of its parents and its own.
            _varyingTables = [];
            foreach (var with in root.Descendants().OfType<WithNode>().Where(with => !IsInvariant(with.Definition)))
            {
                _varyingTables.Add(with.Id);
            }
        }

        return _varyingTables;
    }
}

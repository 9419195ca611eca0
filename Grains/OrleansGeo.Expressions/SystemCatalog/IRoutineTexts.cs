namespace OrleansGeo.Expressions;

/// <summary>Describes a function or procedure to one session. A name has its schema unless the path leads to it.</summary>
internal interface IRoutineTexts
{
    /// <summary>True if its name and the types of its inputs find it without a schema.</summary>
    bool IsVisible { get; }

    /// <summary>Its text as a regproc.</summary>
    string Name { get; }

    /// <summary>Its text as a regprocedure.</summary>
    string Signature { get; }

    /// <summary>The text after RETURNS; null for a procedure.</summary>
    string? Result { get; }

    /// <summary>The statement that creates it.</summary>
    string Definition { get; }

    string DescribeParameters(bool withDefaults);
}

package differential

func expressionGenerators() []generator { return nil }

func expressionDifferences() []difference { return nil }
